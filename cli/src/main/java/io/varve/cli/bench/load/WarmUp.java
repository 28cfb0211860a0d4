package io.varve.cli.bench.load;

import java.util.List;
import java.util.function.ToDoubleFunction;

/** Detects when a benchmark has reached a steady state. */
public final class WarmUp {
  /** JIT compilation comes in bursts; a shorter window could mistake a pause for the end. */
  private static final int COMPARED_SECONDS = 10;

  private static final int MAX_SECONDS = 180;
  private static final double TOLERANCE = 1.05;

  private WarmUp() {}

  /** Whether measuring should begin after these seconds. */
  static boolean isOver(List<Measurement> seconds) {
    return isSteady(seconds) || seconds.size() >= MAX_SECONDS;
  }

  /** Whether rate and latency of the last ten seconds are at most 5 % better than before them. */
  public static boolean isSteady(List<Measurement> seconds) {
    int middle = seconds.size() - COMPARED_SECONDS;
    if (middle < COMPARED_SECONDS) {
      return false;
    }
    List<Measurement> before = seconds.subList(middle - COMPARED_SECONDS, middle);
    List<Measurement> last = seconds.subList(middle, seconds.size());
    double rate = median(last, Measurement::eventsPerSecond);
    return rate > 0
        && rate <= TOLERANCE * median(before, Measurement::eventsPerSecond)
        && median(before, Measurement::p50Micros)
            <= TOLERANCE * median(last, Measurement::p50Micros);
  }

  private static double median(List<Measurement> seconds, ToDoubleFunction<Measurement> figure) {
    return seconds.stream().mapToDouble(figure).sorted().toArray()[seconds.size() / 2];
  }
}
