package io.varve.gateway.http;

import com.codahale.metrics.Counter;
import com.codahale.metrics.Counting;
import com.codahale.metrics.Gauge;
import com.codahale.metrics.Histogram;
import com.codahale.metrics.Meter;
import com.codahale.metrics.Metric;
import com.codahale.metrics.MetricRegistry;
import com.codahale.metrics.Sampling;
import com.codahale.metrics.Snapshot;
import com.codahale.metrics.Timer;
import io.varve.gateway.web.DurationHistogram;
import io.varve.metrics.PrometheusText;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.ResourceBundle;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * Renders a registry in Prometheus text format 0.0.4. Adds the prefix {@code varve_gateway_} where
 * missing, treats a suffix such as {@code {route="push"}} as labels, and replaces illegal name
 * characters with {@code _}.
 */
final class MetricsText {

  static final String CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8";

  private static final String PREFIX = "varve_gateway_";
  private static final double NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final ResourceBundle HELP = ResourceBundle.getBundle("io.varve.gateway.metrics");

  private MetricsText() {}

  static String of(MetricRegistry registry) {
    Map<String, List<Series>> families = new TreeMap<>();
    registry
        .getMetrics()
        .forEach(
            (name, metric) -> {
              int brace = name.endsWith("}") ? name.indexOf('{') : -1;
              String base = brace < 0 ? name : name.substring(0, brace);
              String labels = brace < 0 ? "" : name.substring(brace);
              String legal = base.replaceAll("[^A-Za-z0-9_:]", "_");
              families
                  .computeIfAbsent(
                      legal.startsWith(PREFIX) ? legal : PREFIX + legal, key -> new ArrayList<>())
                  .add(new Series(labels, metric));
            });
    PrometheusText text = new PrometheusText();
    families.forEach(
        (name, series) -> {
          String type = type(name, series.get(0).metric());
          if (type.isEmpty()) {
            return;
          }
          text.family(name, type, HELP.containsKey(name) ? HELP.getString(name) : "");
          series.forEach(one -> write(text, name, one));
        });
    return text.toString();
  }

  private static String type(String name, Metric metric) {
    if (metric instanceof Timer || metric instanceof Histogram) {
      return "summary";
    }
    if (metric instanceof DurationHistogram) {
      return "histogram";
    }
    if (metric instanceof Meter) {
      return "counter";
    }
    if (metric instanceof Counter) {
      return name.endsWith("_total") ? "counter" : "gauge";
    }
    return metric instanceof Gauge<?> gauge && gauge.getValue() instanceof Number ? "gauge" : "";
  }

  private static void write(PrometheusText text, String name, Series series) {
    Metric metric = series.metric();
    String labels = series.labels();
    if (metric instanceof DurationHistogram durations) {
      text.histogram(
          name,
          labels,
          durations.buckets(),
          durations.sumSeconds(),
          bound -> BigDecimal.valueOf(bound).stripTrailingZeros().toPlainString());
    } else if (metric instanceof Sampling sampling && metric instanceof Counting counting) {
      Snapshot snapshot = sampling.getSnapshot();
      for (double quantile : new double[] {0.5, 0.99, 0.999}) {
        text.sample(
            name,
            PrometheusText.with(labels, "quantile", Double.toString(quantile)),
            snapshot.getValue(quantile) / (metric instanceof Timer ? NANOS : 1));
      }
      text.sample(name + "_count", labels, counting.getCount());
    } else if (metric instanceof Counting counting) {
      text.sample(name, labels, counting.getCount());
    } else if (metric instanceof Gauge<?> gauge && gauge.getValue() instanceof Number number) {
      text.sample(name, labels, number);
    }
  }

  private record Series(String labels, Metric metric) {}
}
