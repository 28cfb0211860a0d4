package io.varve.gateway.http;

import com.codahale.metrics.Counter;
import com.codahale.metrics.MetricRegistry;
import io.varve.client.AppendResult;
import io.varve.client.AppendResult.Appended;

/** Counters for pushes and live appends. Thread-safe. */
final class AppendMetrics {
  private final Counter runs;
  private final Counter pushedEvents;
  private final Counter pushedVoids;
  private final Counter replayedRuns;
  private final Counter appended;
  private final Counter conflicts;

  AppendMetrics(MetricRegistry registry) {
    this.runs = registry.counter("push_runs_total");
    this.pushedEvents = registry.counter("push_events_total");
    this.pushedVoids = registry.counter("push_voids_total");
    this.replayedRuns = registry.counter("push_replayed_runs_total");
    this.appended = registry.counter("appends_total{outcome=\"appended\"}");
    this.conflicts = registry.counter("appends_total{outcome=\"conflict\"}");
  }

  /** Counts a pushed run that has landed. */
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
