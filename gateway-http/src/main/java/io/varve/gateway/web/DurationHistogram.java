package io.varve.gateway.web;

import com.codahale.metrics.Metric;
import java.util.Arrays;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.DoubleAdder;

/**
 * A fixed-bucket duration histogram. Unlike quantiles, buckets can be aggregated across gateways.
 * Thread-safe.
 */
public final class DurationHistogram implements Metric {
  private static final double[] BOUNDS_SECONDS = {
    0.0005,
    0.001,
    0.0025,
    0.005,
    0.01,
    0.025,
    0.05,
    0.1,
    0.25,
    0.5,
    1,
    2.5,
    5,
    10,
    30,
    60,
    Double.POSITIVE_INFINITY
  };

  private final AtomicLongArray counts = new AtomicLongArray(BOUNDS_SECONDS.length);
  private final DoubleAdder sum = new DoubleAdder();

  public void record(long nanos) {
    double seconds = nanos / 1e9;
    int found = Arrays.binarySearch(BOUNDS_SECONDS, seconds);
    counts.incrementAndGet(found >= 0 ? found : -found - 1);
    sum.add(seconds);
  }

  /** Returns cumulative counts by upper bound in seconds. The last bound is infinite. */
  public NavigableMap<Double, Long> buckets() {
    NavigableMap<Double, Long> buckets = new TreeMap<>();
    long count = 0;
    for (int i = 0; i < BOUNDS_SECONDS.length; i++) {
      count += counts.get(i);
      buckets.put(BOUNDS_SECONDS[i], count);
    }
    return buckets;
  }

  public double sumSeconds() {
    return sum.sum();
  }
}
