package io.varve.cli;

import com.google.common.primitives.Doubles;
import io.varve.cli.load.Timing;
import java.time.Duration;
import java.util.Optional;
import picocli.CommandLine.Option;

/** How long and how fast a load runs. */
final class LoadTimes {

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
          "How long to run before; auto: until it no longer gets faster. Default: ${DEFAULT-VALUE}.")
  private String warmup = "";

  @Option(
      names = "--rate",
      paramLabel = "N",
      description =
          "Operations a second, each timed from when it was due. Default: as many as are answered.")
  private double rate;

  /**
   * What the flags say.
   *
   * @throws UsageException if one is negative, or nothing would be measured
   */
  Timing timing() {
    boolean detected = warmup.equals("auto");
    Double given = Doubles.tryParse(warmup);
    if (!(seconds > 0) || !(detected || (given != null && given >= 0))) {
      throw new UsageException("--seconds must be more than 0, and --warmup 0 or more, or auto");
    }
    if (!(rate >= 0)) {
      throw new UsageException("--rate must be 0 or more: " + rate);
    }
    return new Timing(Optional.ofNullable(given).map(LoadTimes::duration), duration(seconds), rate);
  }

  private static Duration duration(double seconds) {
    return Duration.ofNanos((long) (seconds * 1e9));
  }
}
