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
 * Counts requests, and how long their answers took, by the name of their {@link Operation}. The
 * registry's names carry labels as Prometheus writes them. Thread-safe.
 */
public final class RequestMetrics {
  private final MetricRegistry registry;

  /** Routes and statuses are few, so these are. */
  private final Map<String, Timer> timers = new ConcurrentHashMap<>();

  private final Map<String, DurationHistogram> durations = new ConcurrentHashMap<>();
  private final Map<String, Counter> answers = new ConcurrentHashMap<>();
  private final Set<String> routes = ConcurrentHashMap.newKeySet();

  RequestMetrics(MetricRegistry registry) {
    this.registry = registry;
  }

  /** Counts a request once it is answered; one that is answered by a stream, once this begins. */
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

  /** All routes that were asked for, by name. */
  public Set<String> routes() {
    return new TreeSet<>(routes);
  }

  /** How many requests were counted. */
  public long total() {
    return timers.values().stream().mapToLong(Timer::getCount).sum();
  }

  /** How long a route's answers took. */
  public Timer timer(String route) {
    return timers.getOrDefault(route, new Timer());
  }

  /** How often a route answered with each status. */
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
