package io.varve.gateway.http;

import com.codahale.metrics.Counter;
import com.codahale.metrics.Gauge;
import com.codahale.metrics.MetricRegistry;
import com.codahale.metrics.Snapshot;
import com.codahale.metrics.Timer;
import java.util.Optional;

/**
 * Stream statistics, read by name from the gateway's metric registry.
 *
 * @param open open client streams
 * @param upstreams cluster subscriptions that feed them
 * @param events events sent since start-up
 * @param delivery nanoseconds from an event's recorded time until it is handed to a connection
 */
record StreamStats(long open, long upstreams, long events, Snapshot delivery) {

  static Optional<StreamStats> of(MetricRegistry registry) {
    Gauge<?> open = registry.getGauges().get("varve_gateway_streams_open");
    Gauge<?> upstreams = registry.getGauges().get("varve_gateway_upstream_subscriptions");
    Counter events = registry.getCounters().get("varve_gateway_stream_events_total");
    Timer delivery = registry.getTimers().get("varve_gateway_stream_delivery");
    if (open == null || upstreams == null || events == null || delivery == null) {
      return Optional.empty();
    }
    return Optional.of(
        new StreamStats(
            ((Number) open.getValue()).longValue(),
            ((Number) upstreams.getValue()).longValue(),
            events.getCount(),
            delivery.getSnapshot()));
  }
}
