package io.varve.gateway.web;

import com.codahale.metrics.Counter;
import com.codahale.metrics.MetricRegistry;
import com.codahale.metrics.Timer;
import com.linecorp.armeria.common.logging.RequestLog;
import com.linecorp.armeria.common.logging.RequestLogAccess;
import com.linecorp.armeria.common.logging.RequestLogProperty;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Request counts and latencies by {@link Operation} name. Registry names include labels in
 * Prometheus syntax. Thread-safe.
 */
public final class RequestMetrics {
  private final MetricRegistry registry;

  /** These maps are bounded by the number of routes and statuses. */
  private final Map<String, Timer> timers = new ConcurrentHashMap<>();

  private final Map<String, DurationHistogram> durations = new ConcurrentHashMap<>();
  private final Map<String, Counter> answers = new ConcurrentHashMap<>();
  private final Set<String> routes = ConcurrentHashMap.newKeySet();

  RequestMetrics(MetricRegistry registry) {
    this.registry = registry;
  }

  /** Records a request when its response completes, or when its stream starts. */
  void count(RequestLogAccess log, Operation operation) {
    var unused =
        operation.streams()
            ? log.whenAvailable(RequestLogProperty.RESPONSE_HEADERS)
                .thenAccept(
                    begun ->
                        answered(
                            operation.name(),
                            begun,
                            begun.responseStartTimeNanos() - begun.requestStartTimeNanos()))
            : log.whenComplete()
                .thenAccept(
                    answered ->
                        answered(operation.name(), answered, answered.totalDurationNanos()));
  }

  private void answered(String route, RequestLog log, long nanos) {
    routes.add(route);
    durations
        .computeIfAbsent(
            route,
            name ->
                registry.register(
                    "request_duration_seconds{route=\"" + name + "\"}", new DurationHistogram()))
        .record(nanos);
    timers
        .computeIfAbsent(route, name -> registry.timer("request_seconds{route=\"" + name + "\"}"))
        .update(nanos, TimeUnit.NANOSECONDS);
    answers
        .computeIfAbsent(
            route + "\",status=\"" + log.responseStatus().code(),
            labels -> registry.counter("requests_total{route=\"" + labels + "\"}"))
        .inc();
  }

  /** Returns the sorted names of the routes that have served requests. */
  public Set<String> routes() {
    return new TreeSet<>(routes);
  }

  /** Returns the total request count. */
  public long total() {
    return timers.values().stream().mapToLong(Timer::getCount).sum();
  }

  /** Returns a route's latency timer. */
  public Timer timer(String route) {
    return timers.getOrDefault(route, new Timer());
  }

  /** Returns a route's response counts by status. */
  public Map<Integer, Long> statuses(String route) {
    Map<Integer, Long> statuses = new TreeMap<>();
    String prefix = route + "\",status=\"";
    answers.forEach(
        (labels, counter) -> {
          if (labels.startsWith(prefix)) {
            statuses.put(Integer.parseInt(labels.substring(prefix.length())), counter.getCount());
          }
        });
    return statuses;
  }
}
