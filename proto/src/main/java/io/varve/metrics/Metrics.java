package io.varve.metrics;

import com.codahale.metrics.Counter;
import com.codahale.metrics.Metric;
import com.codahale.metrics.Timer;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/**
 * One server's metrics: Dropwizard instruments with a Prometheus name, type, help text and labels.
 *
 * <p>A family is declared with its first instrument, and exported even without values. Requesting a
 * counter, histogram or summary twice returns the same instance; keep it in a field on hot paths.
 * Thread-safe.
 */
public final class Metrics {

  /** The media type of {@link #text}. */
  public static final String CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8";

  private static final Pattern NAME = Pattern.compile("[a-z][a-z0-9]*(_[a-z0-9]+)*");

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
    return (Counter)
        family(name, MetricType.COUNTER, help).getOrAdd(Labels.of(labels), Counter::new);
  }

  /** Declares a family before its first instrument, so that it is shown from the start. */
  public void declare(String name, MetricType type, String help) {
    family(name, type, help);
  }

  /** Registers a counter whose value is maintained elsewhere. */
  public void counted(String name, String help, LongSupplier value, String... labels) {
    family(name, MetricType.COUNTER, help).add(Labels.of(labels), value::getAsLong);
  }

  /** Registers a gauge. The supplier is called at scrape time and must not block. */
  public void gauge(String name, String help, Supplier<? extends Number> value, String... labels) {
    family(name, MetricType.GAUGE, help).add(Labels.of(labels), value::get);
  }

  /** Registers a family whose labels are known only at scrape time. The supplier must not block. */
  public void samples(String name, MetricType type, String help, Supplier<Samples> values) {
    family(name, type, help).add(Labels.of(), values::get);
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

  /** A histogram with custom buckets. */
  public Histogram histogram(String name, String help, Buckets buckets, String... labels) {
    return (Histogram)
        family(name, MetricType.HISTOGRAM, help)
            .getOrAdd(Labels.of(labels), () -> new Histogram(buckets));
  }

  /** Quantiles of recent durations, in seconds. Unlike a histogram's, updates lock and allocate. */
  public Timer summary(String name, String help, String... labels) {
    return (Timer) family(name, MetricType.SUMMARY, help).getOrAdd(Labels.of(labels), Timer::new);
  }

  /** Returns the instrument of a metric without labels, if it is registered. */
  public <M extends Metric> Optional<M> find(String name, Class<M> type) {
    return Optional.ofNullable(families.get(name))
        .map(family -> type.cast(family.series().get(Labels.of())));
  }

  /** Renders all metrics in the Prometheus text format 0.0.4. */
  public String text() {
    return PrometheusText.of(families.values());
  }

  private Family family(String name, MetricType type, String help) {
    if (!NAME.matcher(name).matches()) {
      throw new IllegalArgumentException("invalid metric name: " + name);
    }
    if (name.endsWith("_total") != (type == MetricType.COUNTER)) {
      throw new IllegalArgumentException(
          "the names of counters, and of no other metrics, must end with _total: " + name);
    }
    Family family =
        families.computeIfAbsent(
            name, key -> new Family(name, type, help, new ConcurrentHashMap<>()));
    if (family.type() != type || !family.help().equals(help)) {
      throw new IllegalArgumentException(name + " is declared twice, differently");
    }
    return family;
  }
}
