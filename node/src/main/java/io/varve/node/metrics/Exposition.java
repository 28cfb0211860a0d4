package io.varve.node.metrics;

import com.codahale.metrics.Counter;
import com.codahale.metrics.Gauge;
import com.codahale.metrics.Metric;
import io.varve.metrics.PrometheusText;
import io.varve.node.metrics.Metrics.BucketHistogram;
import io.varve.node.metrics.Metrics.Family;
import java.util.Collection;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the Prometheus text format. The existing Dropwizard bridges derive labels only from dotted
 * names, omit help texts, and export histograms as quantiles, which cannot be aggregated across
 * nodes.
 */
final class Exposition {

  private static final Logger LOG = LoggerFactory.getLogger(Exposition.class);

  private final Collection<Family> families;

  /** Metrics by family, then by their labels. */
  private final Map<String, Map<String, Metric>> members = new TreeMap<>();

  private final PrometheusText out = new PrometheusText();

  Exposition(Collection<Family> families, Map<String, Metric> metrics) {
    this.families = families;
    metrics.forEach(
        (name, metric) -> {
          int brace = name.indexOf('{');
          String family = brace < 0 ? name : name.substring(0, brace);
          String labels = brace < 0 ? "" : name.substring(brace);
          members.computeIfAbsent(family, first -> new TreeMap<>()).put(labels, metric);
        });
  }

  String text() {
    for (Family family : families) {
      out.family(family.name(), family.type().text(), family.help());
      members
          .getOrDefault(family.name(), Map.of())
          .forEach((labels, metric) -> write(family, labels, metric));
    }
    return out.toString();
  }

  private void write(Family family, String labels, Metric metric) {
    if (metric instanceof Counter counter) {
      out.sample(family.name(), labels, counter.getCount());
    } else if (metric instanceof BucketHistogram histogram) {
      write(family, labels, histogram.reservoir());
    } else if (metric instanceof Gauge<?> gauge) {
      write(family, labels, gauge);
    }
  }

  /** Skips a gauge that throws, so that the rest of the scrape succeeds. */
  private void write(Family family, String labels, Gauge<?> gauge) {
    Object value;
    try {
      value = gauge.getValue();
    } catch (RuntimeException e) {
      LOG.debug("Cannot read {}{}", family.name(), labels, e);
      return;
    }
    if (value instanceof Samples samples) {
      samples.values().forEach((its, number) -> out.sample(family.name(), its, number));
    } else if (value instanceof Number number) {
      out.sample(family.name(), labels, number);
    }
  }

  private void write(Family family, String labels, BucketReservoir reservoir) {
    BucketSnapshot snapshot = reservoir.snapshot();
    Buckets buckets = reservoir.buckets();
    NavigableMap<Double, Long> upTo =
        new TreeMap<>(Map.of(Double.POSITIVE_INFINITY, snapshot.total()));
    long count = 0;
    for (int i = 0; i < buckets.size() - 1; i++) {
      count += snapshot.count(i);
      upTo.put(buckets.bound(i) / family.unit(), count);
    }
    out.histogram(
        family.name(), labels, upTo, snapshot.sum() / family.unit(), PrometheusText::number);
  }
}
