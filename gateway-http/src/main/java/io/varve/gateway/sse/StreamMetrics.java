package io.varve.gateway.sse;

import com.codahale.metrics.Counter;
import com.codahale.metrics.Timer;
import io.varve.gateway.http.RequestMetrics;
import io.varve.metrics.Histogram;
import io.varve.metrics.Metrics;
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
  private final Histogram deliveries;

  StreamMetrics(Metrics registry) {
    events = registry.counter("varve_gateway_stream_events_total", "Events sent to streams.");
    bytes =
        registry.counter(
            "varve_gateway_stream_bytes_total", "Bytes of the events sent to streams.");
    opened = registry.counter("varve_gateway_streams_opened_total", "Streams opened.");
    refused = registry.counter("varve_gateway_streams_refused_total", "Streams answered 429.");
    pages =
        registry.counter(
            "varve_gateway_stream_catch_up_reads_total",
            "Pages read from the cluster for streams that were behind.");
    slow =
        registry.counter(
            "varve_gateway_streams_cut_slow_total",
            "Streams that were closed because memory was full and their clients read nothing.");
    deliveries =
        registry.histogram(
            "varve_gateway_stream_delivery_seconds",
            "From an event's recorded time until it is sent to a client.",
            RequestMetrics.LATENCY_BUCKETS);
    delivery =
        registry.summary(
            "varve_gateway_stream_delivery",
            "Seconds from the recorded time of this gateway's recent events until they were sent.");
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
    deliveries.update(Math.max(0, TimeUnit.NANOSECONDS.convert(lag)));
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
