package io.varve.metrics;

import java.util.Arrays;
import java.util.List;

/**
 * A histogram's bucket bounds and exported unit. Each bound is written as its {@code le} label. The
 * spelling identifies a released series, so it must not change. Immutable.
 */
public final class Buckets {

  static final Buckets DURATIONS =
      seconds(
          "1.0E-4", "2.5E-4", "5.0E-4", "0.001", "0.0025", "0.005", "0.01", "0.025", "0.05", "0.1",
          "0.25", "0.5", "1", "2.5", "5", "10");
  static final Buckets COUNTS =
      new Buckets(
          1, "1", "2", "4", "8", "16", "32", "64", "128", "256", "512", "1024", "2048", "4096");
  static final Buckets SIZES =
      new Buckets(1, "256", "1024", "4096", "16384", "65536", "262144", "1048576", "4194304");

  private final double unit;
  private final List<String> labels;
  private final long[] bounds;

  private Buckets(double unit, String... bounds) {
    this.unit = unit;
    this.labels = List.of(bounds);
    this.bounds =
        labels.stream().mapToLong(bound -> Math.round(Double.parseDouble(bound) * unit)).toArray();
  }

  /**
   * Creates buckets for durations that are recorded in nanoseconds and exported in seconds.
   *
   * @param bounds inclusive upper bounds in seconds, ascending; an overflow bucket follows them
   */
  public static Buckets seconds(String... bounds) {
    return new Buckets(1e9, bounds);
  }

  /** The number of buckets, including the overflow bucket. */
  int size() {
    return bounds.length + 1;
  }

  String label(int bucket) {
    return bucket < bounds.length ? labels.get(bucket) : "+Inf";
  }

  /** Recorded units per exported unit. */
  double unit() {
    return unit;
  }

  /** The bucket a value belongs to. */
  int of(long value) {
    int found = Arrays.binarySearch(bounds, value);
    return found >= 0 ? found : -found - 1;
  }
}
