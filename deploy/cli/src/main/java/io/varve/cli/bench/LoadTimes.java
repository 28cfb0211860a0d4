package io.varve.cli.bench;

import com.google.common.primitives.Doubles;
import io.varve.cli.command.UsageException;
import io.varve.cli.load.Timing;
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
      paramLabel = "S",
      defaultValue = "10",
      description = "How long to measure. Default: ${DEFAULT-VALUE}.")
  private double seconds;

  @Option(
      names = "--warmup",
      paramLabel = "S|auto",
      defaultValue = "5",
      description =
          "Warm-up in seconds; auto: until performance stops improving. Default:"
              + " ${DEFAULT-VALUE}.")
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
    boolean detected = warmup.equals("auto");
    Double given = Doubles.tryParse(warmup);
    if (!(seconds > 0)) {
      throw new UsageException("--seconds must be more than 0: " + seconds);
    }
    if (!detected && !(given != null && given >= 0)) {
      throw new UsageException("--warmup must be 0 or more, or auto: " + warmup);
    }
    if (!(rate >= 0)) {
      throw new UsageException("--rate must be 0 or more: " + rate);
    }
    List<Timing> all =
        new ArrayList<>(
            Collections.nCopies(
                runs, new Timing(Optional.of(LATER_WARM_UP), duration(seconds), rate)));
    all.set(
        0,
        new Timing(Optional.ofNullable(given).map(LoadTimes::duration), duration(seconds), rate));
    return all;
  }

  private static Duration duration(double seconds) {
    return Duration.ofNanos((long) (seconds * 1e9));
  }
}
