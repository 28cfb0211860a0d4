package io.varve.client.projections;

import com.codahale.metrics.Gauge;
import com.codahale.metrics.MetricRegistry;
import java.util.Map;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/** A runner's metrics as gauges in the registry that its projection names, if any. */
record Gauges(Projection<?> projection, String name) {
  private static final Map<String, ToLongFunction<ProjectionMetrics>> ALL =
      Map.ofEntries(
          Map.entry("applied", ProjectionMetrics::applied),
          Map.entry("retried", ProjectionMetrics::retried),
          Map.entry("parked", ProjectionMetrics::parked),
          Map.entry("skipped", ProjectionMetrics::skipped),
          Map.entry("fenced", ProjectionMetrics::fenced),
          Map.entry("storeFailures", ProjectionMetrics::storeFailures),
          Map.entry("parkedSources", ProjectionMetrics::parkedSources),
          Map.entry("blocked", ProjectionMetrics::blocked),
          Map.entry("partitions", ProjectionMetrics::partitions),
          Map.entry("position", ProjectionMetrics::position),
          Map.entry("head", ProjectionMetrics::head),
          Map.entry("lag", ProjectionMetrics::lag));

  void register(Supplier<ProjectionMetrics> now) {
    unregister();
    projection
        .metrics()
        .ifPresent(
            registry ->
                ALL.forEach(
                    (metric, value) -> {
                      Gauge<Long> gauge = () -> value.applyAsLong(now.get());
                      registry.gauge(fullName(metric), () -> gauge);
                    }));
  }

  void unregister() {
    projection
        .metrics()
        .ifPresent(registry -> ALL.keySet().forEach(metric -> registry.remove(fullName(metric))));
  }

  private String fullName(String metric) {
    return MetricRegistry.name(
        "varve.projection", name, String.valueOf(projection.generation()), metric);
  }
}
