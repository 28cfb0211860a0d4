package io.varve.client.projections;

import com.codahale.metrics.Gauge;
import com.codahale.metrics.MetricRegistry;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.ToLongFunction;

/** Computes a runner's metrics and exposes them as gauges in the application's registry. */
final class RunnerMetrics {

  private static final Map<String, ToLongFunction<ProjectionMetrics>> GAUGES = gauges();

  private final Projection<?> projection;
  private final Counters counters;
  private final LocalProgress progress;

  RunnerMetrics(Projection<?> projection, Counters counters, LocalProgress progress) {
    this.projection = projection;
    this.counters = counters;
    this.progress = progress;
  }

  private static Map<String, ToLongFunction<ProjectionMetrics>> gauges() {
    Map<String, ToLongFunction<ProjectionMetrics>> gauges = new LinkedHashMap<>();
    gauges.put("applied", ProjectionMetrics::applied);
    gauges.put("retried", ProjectionMetrics::retried);
    gauges.put("parked", ProjectionMetrics::parked);
    gauges.put("skipped", ProjectionMetrics::skipped);
    gauges.put("fenced", ProjectionMetrics::fenced);
    gauges.put("storeFailures", ProjectionMetrics::storeFailures);
    gauges.put("parkedSources", ProjectionMetrics::parkedSources);
    gauges.put("blocked", ProjectionMetrics::blocked);
    gauges.put("partitions", ProjectionMetrics::partitions);
    gauges.put("position", ProjectionMetrics::position);
    gauges.put("head", ProjectionMetrics::head);
    gauges.put("lag", ProjectionMetrics::lag);
    return gauges;
  }

  /** Returns a snapshot. Callable from any thread. */
  ProjectionMetrics now() {
    Map<Integer, LocalProgress.Local> locals = progress.locals();
    int parked = 0;
    int blocked = 0;
    long position = Long.MAX_VALUE;
    for (LocalProgress.Local local : locals.values()) {
      parked += local.parked().size();
      blocked += local.blocked() ? 1 : 0;
      position = Math.min(position, local.position());
    }
    position = locals.isEmpty() ? 0 : position;
    long head = Math.max(progress.head(), position);
    return new ProjectionMetrics(
        counters.applied.sum(),
        counters.retried.sum(),
        counters.parked.sum(),
        counters.skipped.sum(),
        counters.fenced.sum(),
        counters.storeFailures.sum(),
        parked,
        blocked,
        locals.size(),
        position,
        head,
        locals.isEmpty() ? 0 : head - position);
  }

  /** Registers the gauges, if the projection names a registry. */
  void show() {
    projection
        .metrics()
        .ifPresent(
            registry ->
                GAUGES.forEach(
                    (name, value) -> {
                      Gauge<Long> gauge = () -> value.applyAsLong(now());
                      registry.remove(fullName(name));
                      registry.register(fullName(name), gauge);
                    }));
  }

  /** Unregisters the gauges. */
  void hide() {
    projection
        .metrics()
        .ifPresent(registry -> GAUGES.keySet().forEach(name -> registry.remove(fullName(name))));
  }

  private String fullName(String name) {
    return MetricRegistry.name(
        "varve.projection", projection.name(), String.valueOf(projection.generation()), name);
  }
}
