package io.varve.metrics;

import com.codahale.metrics.Counter;
import com.codahale.metrics.Gauge;
import com.codahale.metrics.Metric;
import com.codahale.metrics.Snapshot;
import com.codahale.metrics.Timer;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.StringJoiner;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the Prometheus text format 0.0.4. The existing Dropwizard bridges derive labels only from
 * dotted names, and have neither help texts nor buckets.
 */
final class PrometheusText {

  private static final Logger LOG = LoggerFactory.getLogger(PrometheusText.class);
  private static final List<Double> QUANTILES = List.of(0.5, 0.99, 0.999);

  private final StringBuilder out = new StringBuilder(32 << 10);

  private PrometheusText() {}

  static String of(Collection<Family> families) {
    PrometheusText text = new PrometheusText();
    families.forEach(text::family);
    return text.out.toString();
  }

  private void family(Family family) {
    String name = family.name();
    out.append("# HELP ").append(name).append(' ').append(escaped(family.help())).append('\n');
    out.append("# TYPE ").append(name).append(' ').append(family.type().text()).append('\n');
    family.series().entrySet().stream()
        .sorted(Comparator.comparing(series -> text(series.getKey())))
        .forEach(series -> series(name, series.getKey(), series.getValue()));
  }

  private void series(String name, Labels labels, Metric metric) {
    if (metric instanceof Counter counter) {
      sample(name, labels, counter.getCount());
    } else if (metric instanceof Gauge<?> gauge) {
      gauge(name, labels, gauge);
    } else if (metric instanceof Histogram histogram) {
      histogram(name, labels, histogram);
    } else if (metric instanceof Timer timer) {
      summary(name, labels, timer);
    }
  }

  /** Skips a gauge that throws, so that the rest of the scrape succeeds. */
  private void gauge(String name, Labels labels, Gauge<?> gauge) {
    Object value;
    try {
      value = gauge.getValue();
    } catch (RuntimeException e) {
      LOG.debug("Cannot read {}{}", name, text(labels), e);
      return;
    }
    if (value instanceof Samples samples) {
      samples.values().forEach((sampleLabels, number) -> sample(name, sampleLabels, number));
    } else if (value instanceof Number number) {
      sample(name, labels, number);
    }
  }

  private void histogram(String name, Labels labels, Histogram histogram) {
    Buckets buckets = histogram.buckets();
    long count = 0;
    for (int i = 0; i < buckets.size(); i++) {
      count += histogram.count(i);
      sample(name + "_bucket", labels.with("le", buckets.label(i)), count);
    }
    sample(name + "_sum", labels, histogram.sum());
    sample(name + "_count", labels, count);
  }

  private void summary(String name, Labels labels, Timer timer) {
    Snapshot nanos = timer.getSnapshot();
    for (double quantile : QUANTILES) {
      sample(name, labels.with("quantile", number(quantile)), nanos.getValue(quantile) / 1e9);
    }
    sample(name + "_count", labels, timer.getCount());
  }

  private void sample(String name, Labels labels, Number value) {
    out.append(name).append(text(labels)).append(' ').append(number(value)).append('\n');
  }

  private static String text(Labels labels) {
    StringJoiner text = new StringJoiner(",", "{", "}").setEmptyValue("");
    List<String> pairs = labels.namesAndValues();
    for (int i = 0; i < pairs.size(); i += 2) {
      text.add(pairs.get(i) + "=\"" + escaped(pairs.get(i + 1)).replace("\"", "\\\"") + "\"");
    }
    return text.toString();
  }

  private static String escaped(String text) {
    return text.replace("\\", "\\\\").replace("\n", "\\n");
  }

  private static String number(Number value) {
    if (value instanceof Long || value instanceof Integer) {
      return value.toString();
    }
    double number = value.doubleValue();
    if (Double.isInfinite(number)) {
      return number > 0 ? "+Inf" : "-Inf";
    }
    return number == Math.rint(number) && Math.abs(number) < 1e15
        ? Long.toString((long) number)
        : Double.toString(number);
  }
}
