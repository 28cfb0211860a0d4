package io.varve.node.groups;

import com.codahale.metrics.Counter;
import io.varve.metrics.Metrics;

/** Counters of group activity while this node leads. Thread-safe. */
record GroupCounters(Counter acknowledged, Counter failed, Counter missed) {
  static GroupCounters in(Metrics metrics) {
    return new GroupCounters(
        metrics.counter(
            "varve_group_acknowledged_events_total",
            "Events that consumers of groups have acknowledged to this node as the leader."),
        metrics.counter(
            "varve_group_failed_deliveries_total",
            "Deliveries that were nacked, timed out, or lost their consumer."),
        metrics.counter(
            "varve_group_missed_total",
            "Times a consumer was notified of events that expired unacknowledged."));
  }
}
