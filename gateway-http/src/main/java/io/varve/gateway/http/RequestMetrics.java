package io.varve.gateway.http;

import com.codahale.metrics.Counter;
import com.codahale.metrics.Timer;
import com.linecorp.armeria.common.logging.RequestLog;
import com.linecorp.armeria.common.logging.RequestLogAccess;
import com.linecorp.armeria.common.logging.RequestLogProperty;
import io.varve.metrics.Buckets;
import io.varve.metrics.Histogram;
import io.varve.metrics.Metrics;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;

/** Request counts and latencies by {@link Operation} name. Thread-safe. */
public final class RequestMetrics {

  /** The buckets of the gateway's histograms. */
  public static final Buckets LATENCY_BUCKETS =
      Buckets.seconds(
          "0.0005", "0.001", "0.0025", "0.005", "0.01", "0.025", "0.05", "0.1", "0.25", "0.5", "1",
          "2.5", "5", "10", "30", "60");

  private final Metrics registry;

  /** Bounded by the number of routes and statuses. */
  private final Map<String, RouteMetrics> routes = new ConcurrentHashMap<>();

  /** One route's latencies, and its response counts by status. */
  public record RouteMetrics(Histogram durations, Timer timer, Map<Integer, Counter> statuses) {}

  RequestMetrics(Metrics registry) {
    this.registry = registry;
  }

  /** Records a request when its response completes, or when its stream starts. */
  void count(RequestLogAccess log, Operation operation) {
    var _ =
        operation.streams()
            ? log.whenAvailable(RequestLogProperty.RESPONSE_HEADERS)
                .thenAccept(begun ->
                    answered(
                        operation.name(),
                        begun,
                        begun.responseStartTimeNanos() - begun.requestStartTimeNanos()))
            : log.whenComplete()
                .thenAccept(answered ->
                    answered(operation.name(), answered, answered.totalDurationNanos()));
  }

  private void answered(String route, RequestLog log, long nanos) {
    RouteMetrics metrics = routes.computeIfAbsent(route, this::register);
    metrics.durations().update(nanos);
    metrics.timer().update(nanos, TimeUnit.NANOSECONDS);
    metrics
        .statuses()
        .computeIfAbsent(
            log.responseStatus().code(),
            status ->
                registry.counter(
                    "varve_gateway_requests_total",
                    "Requests answered, by route and status.",
                    "route",
                    route,
                    "status",
                    status.toString()))
        .inc();
  }

  private RouteMetrics register(String route) {
    return new RouteMetrics(
        registry.histogram(
            "varve_gateway_request_duration_seconds",
            "How long answers took; of a stream, how long until it began.",
            LATENCY_BUCKETS,
            "route",
            route),
        registry.summary(
            "varve_gateway_request_seconds",
            "How long this gateway's recent answers took.",
            "route",
            route),
        new ConcurrentSkipListMap<>());
  }

  /** Returns the routes that have served requests, sorted by name. */
  public Map<String, RouteMetrics> routes() {
    return new TreeMap<>(routes);
  }

  /** Returns the total request count. */
  public long total() {
    return routes.values().stream().mapToLong(route -> route.timer().getCount()).sum();
  }
}
