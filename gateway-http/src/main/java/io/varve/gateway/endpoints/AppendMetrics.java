package io.varve.gateway.endpoints;

import com.codahale.metrics.Counter;
import io.varve.client.AppendResult;
import io.varve.client.AppendResult.Appended;
import io.varve.metrics.Metrics;

/** Counters for pushes and live appends. Thread-safe. */
final class AppendMetrics {
  private final Counter runs;
  private final Counter pushedEvents;
  private final Counter pushedVoids;
  private final Counter replayedRuns;
  private final Counter appended;
  private final Counter conflicts;

  AppendMetrics(Metrics registry) {
    this.runs =
        registry.counter(
            "varve_gateway_push_runs_total",
            "Pushes that were answered as landed, repeated ones each time.");
    this.pushedEvents =
        registry.counter(
            "varve_gateway_push_events_total", "Events in pushes that were answered as landed.");
    this.pushedVoids =
        registry.counter(
            "varve_gateway_push_voids_total", "Numbers in pushes whose events were refused.");
    this.replayedRuns =
        registry.counter(
            "varve_gateway_push_replayed_runs_total", "Pushes that had landed before.");
    this.appended = outcome(registry, "appended");
    this.conflicts = outcome(registry, "conflict");
  }

  private static Counter outcome(Metrics registry, String outcome) {
    return registry.counter(
        "varve_gateway_appends_total", "Live appends, by outcome.", "outcome", outcome);
  }

  /** Counts a pushed run that has committed. */
  void pushed(int events, int voids, Appended result) {
    runs.inc();
    pushedEvents.inc(events);
    pushedVoids.inc(voids);
    if (result.replayed()) {
      replayedRuns.inc();
    }
  }

  /** Counts the outcome of a live append. */
  void appended(AppendResult result) {
    (result instanceof Appended ? appended : conflicts).inc();
  }

  long runs() {
    return runs.getCount();
  }

  long pushedEvents() {
    return pushedEvents.getCount();
  }

  long pushedVoids() {
    return pushedVoids.getCount();
  }

  long replayedRuns() {
    return replayedRuns.getCount();
  }

  long appends() {
    return appended.getCount();
  }

  long conflicts() {
    return conflicts.getCount();
  }
}
