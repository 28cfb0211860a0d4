package io.varve.gateway.sse;

import com.codahale.metrics.Counter;
import com.codahale.metrics.MetricRegistry;
import com.codahale.metrics.Timer;
import io.varve.gateway.web.DurationHistogram;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.TimeUnit;

/** Stream throughput and latency metrics. Thread-safe. */
final class StreamMetrics {
  private final Counter events;
  private final Counter bytes;
  private final Counter opened;
  private final Counter refused;
  private final Counter pages;
  private final Counter slow;
  private final Timer delivery;
  private final DurationHistogram deliveries;

  StreamMetrics(MetricRegistry registry) {
    events = registry.counter("varve_gateway_stream_events_total");
    bytes = registry.counter("varve_gateway_stream_bytes_total");
    opened = registry.counter("varve_gateway_streams_opened_total");
    refused = registry.counter("varve_gateway_streams_refused_total");
    pages = registry.counter("varve_gateway_stream_catch_up_reads_total");
    slow = registry.counter("varve_gateway_streams_cut_slow_total");
    deliveries =
        registry.register("varve_gateway_stream_delivery_seconds", new DurationHistogram());
    delivery = registry.timer("varve_gateway_stream_delivery");
  }

  /** Counts events and bytes handed to a connection. */
  void sent(int count, long size) {
    events.inc(count);
    bytes.inc(size);
  }

  /** Records the delivery latency of a live event. */
  void delivered(Instant recorded, Instant now) {
    // The leader's clock may be ahead of this one.
    Duration lag = Duration.between(recorded, now);
    delivery.update(lag.isNegative() ? Duration.ZERO : lag);
    deliveries.record(Math.max(0, TimeUnit.NANOSECONDS.convert(lag)));
  }

  void opened() {
    opened.inc();
  }

  void refused() {
    refused.inc();
  }

  void page() {
    pages.inc();
  }

  void cutSlow() {
    slow.inc();
  }
}
