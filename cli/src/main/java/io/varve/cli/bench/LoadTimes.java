package io.varve.cli.bench;

import io.varve.cli.bench.load.Timing;
import io.varve.cli.command.DurationFlags;
import io.varve.cli.command.UsageException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Option;

/** Options for a benchmark's duration and rate. */
final class LoadTimes {

  private static final int MAX_RUNS = 1_000;

  /** After the first run the code is warm, and only the load has to build up. */
  private static final Duration LATER_WARM_UP = Duration.ofMillis(500);

  @Option(
      names = "--seconds",
      paramLabel = "DURATION",
      converter = DurationFlags.OrSeconds.class,
      defaultValue = "10s",
      description = "How long to measure. Default: ${DEFAULT-VALUE}.")
  private Duration measured = Duration.ZERO;

  @Option(
      names = "--warmup",
      paramLabel = "DURATION|auto",
      defaultValue = "5s",
      description =
          "Warm-up time; auto: until performance stops improving. Default: ${DEFAULT-VALUE}.")
  private String warmup = "";

  @Option(
      names = "--rate",
      paramLabel = "N",
      description =
          "Target operations per second; latency is measured from each one's scheduled"
              + " start. Default: as fast as responses arrive.")
  private double rate;

  @Option(
      names = "--runs",
      paramLabel = "N",
      defaultValue = "1",
      description = "Number of measurements, each reported separately. Default: ${DEFAULT-VALUE}.")
  private int runs;

  /**
   * Returns the timing of each run.
   *
   * @throws UsageException if an option is negative, or nothing would be measured
   */
  List<Timing> runs() {
    BenchLoadCommand.range("--runs", runs, 1, MAX_RUNS);
    Optional<Duration> firstWarmup = DurationFlags.parseOrSeconds(warmup);
    if (measured.isZero()) {
      throw new UsageException("--seconds must be more than 0");
    }
    if (firstWarmup.isEmpty() && !warmup.equals("auto")) {
      throw new UsageException(
          "--warmup must be auto, " + DurationFlags.SECONDS_SYNTAX + ": " + warmup);
    }
    if (!(rate >= 0)) {
      throw new UsageException("--rate must be 0 or more: " + rate);
    }
    List<Timing> all =
        new ArrayList<>(
            Collections.nCopies(runs, new Timing(Optional.of(LATER_WARM_UP), measured, rate)));
    all.set(0, new Timing(firstWarmup, measured, rate));
    return all;
  }
}
