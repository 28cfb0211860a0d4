package io.varve.gateway.endpoints;

import com.codahale.metrics.Counter;
import com.codahale.metrics.Gauge;
import com.codahale.metrics.Snapshot;
import com.codahale.metrics.Timer;
import io.varve.metrics.Metrics;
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

  static Optional<StreamStats> of(Metrics registry) {
    return registry
        .find("varve_gateway_stream_delivery", Timer.class)
        .map(delivery ->
            new StreamStats(
                gauge(registry, "varve_gateway_streams_open"),
                    gauge(registry, "varve_gateway_upstream_subscriptions"),
                registry
                        .find("varve_gateway_stream_events_total", Counter.class)
                        .orElseThrow()
                        .getCount(),
                    delivery.getSnapshot()));
  }

  private static long gauge(Metrics registry, String name) {
    return ((Number) registry.find(name, Gauge.class).orElseThrow().getValue()).longValue();
  }
}
