package io.varve.metrics;

import com.codahale.metrics.Metric;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.DoubleAdder;

/**
 * Counts values by bucket. Dropwizard's histogram has only quantiles, which cannot be aggregated
 * across servers. Updates neither allocate nor lock. Thread-safe.
 */
public final class Histogram implements Metric {

  private final Buckets buckets;
  private final AtomicLongArray counts;

  /** A busy server's nanoseconds would overflow a long. */
  private final DoubleAdder sum = new DoubleAdder();

  Histogram(Buckets buckets) {
    this.buckets = buckets;
    this.counts = new AtomicLongArray(buckets.size());
  }

  /** Records a value; a duration is in nanoseconds. */
  public void update(long value) {
    counts.getAndIncrement(buckets.of(value));
    sum.add((double) value);
  }

  Buckets buckets() {
    return buckets;
  }

  long count(int bucket) {
    return counts.get(bucket);
  }

  /** The sum of all values, in the exported unit. */
  double sum() {
    return sum.sum() / buckets.unit();
  }
}
