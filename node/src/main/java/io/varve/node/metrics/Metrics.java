package io.varve.node.metrics;

import com.codahale.metrics.Counter;
import com.codahale.metrics.Gauge;
import com.codahale.metrics.Histogram;
import com.codahale.metrics.MetricRegistry;
import io.varve.metrics.PrometheusText;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/**
 * One node's metrics. The instruments are Dropwizard's, registered by Prometheus name and labels.
 * This class adds each family's type, help text and unit.
 *
 * <p>A family is declared with its first instrument, and exported even without values. Requesting a
 * counter or histogram twice returns the same instance. Thread-safe.
 */
public final class Metrics {

  private static final Pattern NAME = Pattern.compile("[a-z][a-z0-9]*(_[a-z0-9]+)*");

  /** The metadata of a metric family. */
  record Family(String name, MetricType type, String help, double unit) {}

  private final MetricRegistry registry = new MetricRegistry();
  private final Map<String, Family> families = new ConcurrentSkipListMap<>();

  /** Creates an empty registry. */
  public Metrics() {}

  /**
   * Returns a counter. Updates neither lock nor allocate.
   *
   * @param name ends with {@code _total}
   * @param help one sentence
   * @param labels alternating names and values
   */
  public Counter counter(String name, String help, String... labels) {
    declare(name, MetricType.COUNTER, help, 1);
    return registry.counter(name + PrometheusText.labels(labels));
  }

  /** Declares a family before its first instrument, so that it is shown from the start. */
  public void declare(String name, MetricType type, String help) {
    declare(name, type, help, 1);
  }

  /** Declares a family of {@link #durations} before its first instrument. */
  public void declareDurations(String name, String help) {
    declare(name, MetricType.HISTOGRAM, help, Buckets.DURATIONS.unit());
  }

  /** Registers a counter whose value is maintained elsewhere. */
  public void counted(String name, String help, LongSupplier value, String... labels) {
    declare(name, MetricType.COUNTER, help, 1);
    Gauge<Long> gauge = value::getAsLong;
    registry.register(name + PrometheusText.labels(labels), gauge);
  }

  /** Registers a gauge. The supplier is called at scrape time and must not block. */
  public void gauge(String name, String help, Supplier<? extends Number> value, String... labels) {
    declare(name, MetricType.GAUGE, help, 1);
    Gauge<Number> gauge = value::get;
    registry.register(name + PrometheusText.labels(labels), gauge);
  }

  /** Registers a family whose labels are known only at scrape time. The supplier must not block. */
  public void samples(String name, MetricType type, String help, Supplier<Samples> values) {
    declare(name, type, help, 1);
    Gauge<Samples> gauge = values::get;
    registry.register(name, gauge);
  }

  /** A histogram of durations, updated with nanoseconds; its name ends with {@code _seconds}. */
  public Histogram durations(String name, String help, String... labels) {
    return histogram(name, help, Buckets.DURATIONS, labels);
  }

  /** A histogram of counts. */
  public Histogram counts(String name, String help, String... labels) {
    return histogram(name, help, Buckets.COUNTS, labels);
  }

  /** A histogram of bytes; its name ends with {@code _bytes}. */
  public Histogram sizes(String name, String help, String... labels) {
    return histogram(name, help, Buckets.SIZES, labels);
  }

  private Histogram histogram(String name, String help, Buckets buckets, String... labels) {
    declare(name, MetricType.HISTOGRAM, help, buckets.unit());
    return registry.histogram(
        name + PrometheusText.labels(labels),
        () -> new BucketHistogram(new BucketReservoir(buckets)));
  }

  /** Renders all metrics in the Prometheus text format 0.0.4. */
  public String text() {
    return new Exposition(families.values(), registry.getMetrics()).text();
  }

  private void declare(String name, MetricType type, String help, double unit) {
    if (!NAME.matcher(name).matches()) {
      throw new IllegalArgumentException("invalid metric name: " + name);
    }
    if (name.endsWith("_total") != (type == MetricType.COUNTER)) {
      throw new IllegalArgumentException(
          "the names of counters, and of no other metrics, must end with _total: " + name);
    }
    Family family = new Family(name, type, help, unit);
    Family known = families.putIfAbsent(name, family);
    if (known != null && !known.equals(family)) {
      throw new IllegalArgumentException(name + " is declared twice, differently");
    }
  }

  /** A histogram that exposes its buckets. */
  static final class BucketHistogram extends Histogram {
    private final BucketReservoir reservoir;

    BucketHistogram(BucketReservoir reservoir) {
      super(reservoir);
      this.reservoir = reservoir;
    }

    BucketReservoir reservoir() {
      return reservoir;
    }
  }
}
