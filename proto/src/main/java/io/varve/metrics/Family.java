package io.varve.metrics;

import com.codahale.metrics.Gauge;
import com.codahale.metrics.Metric;
import java.util.concurrent.ConcurrentMap;
import java.util.function.Supplier;

/** A metric's definition, and its instrument for each set of labels. */
record Family(String name, MetricType type, String help, ConcurrentMap<Labels, Metric> series) {

  Metric getOrAdd(Labels labels, Supplier<Metric> factory) {
    return series.computeIfAbsent(labels, key -> factory.get());
  }

  void add(Labels labels, Gauge<?> gauge) {
    if (series.putIfAbsent(labels, gauge) != null) {
      throw new IllegalArgumentException(name + labels.namesAndValues() + " is registered twice");
    }
  }
}
