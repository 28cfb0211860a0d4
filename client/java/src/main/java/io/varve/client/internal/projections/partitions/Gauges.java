package io.varve.client.internal.projections.partitions;

import com.codahale.metrics.Gauge;
import com.codahale.metrics.MetricRegistry;
import io.varve.client.internal.projections.definition.ProjectionDefinition;
import io.varve.client.projections.ProjectionMetrics;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/**
 * A runner's metrics as gauges in the registry that its projection names, if any. Not thread-safe.
 */
public final class Gauges {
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

  private final ProjectionDefinition<?> projection;
  private final String name;
  private final Map<String, Gauge<Long>> registered = new HashMap<>();

  public Gauges(ProjectionDefinition<?> projection, String name) {
    this.projection = projection;
    this.name = name;
  }

  /** Replaces the gauges of an earlier runner. */
  public void register(Supplier<ProjectionMetrics> now) {
    projection
        .metrics()
        .ifPresent(registry ->
            ALL.forEach((metric, value) -> {
              Gauge<Long> gauge = () -> value.applyAsLong(now.get());
              registry.remove(fullName(metric));
              registry.gauge(fullName(metric), () -> gauge);
              registered.put(fullName(metric), gauge);
            }));
  }

  /** Keeps the gauges that a later runner has registered under the same names. */
  public void unregister() {
    projection
        .metrics()
        .ifPresent(registry ->
            registered.forEach((metric, gauge) -> {
              if (gauge.equals(registry.getMetrics().get(metric))) {
                registry.remove(metric);
              }
            }));
  }

  private String fullName(String metric) {
    return MetricRegistry.name(
        "varve.projection", name, String.valueOf(projection.generation()), metric);
  }
}
