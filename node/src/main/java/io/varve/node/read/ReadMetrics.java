package io.varve.node.read;

import com.codahale.metrics.Counter;
import io.varve.metrics.MetricType;
import io.varve.metrics.Metrics;
import io.varve.metrics.Samples;
import io.varve.node.wire.Events;
import io.varve.proto.v1.ReadResponse;
import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;

/** Throughput and lag metrics of reads and subscriptions. */
final class ReadMetrics {

  private static final int MAX_SUBSCRIBERS = 50;
  private static final String EVENTS = "varve_read_events_total";
  private static final String EVENTS_HELP = "Events sent to callers, by kind of stream.";

  private final Counter read;
  private final Counter subscribed;

  private ReadMetrics(Metrics metrics) {
    read = metrics.counter(EVENTS, EVENTS_HELP, "kind", "read");
    subscribed = metrics.counter(EVENTS, EVENTS_HELP, "kind", "subscription");
  }

  /** Registers metrics over a live collection of streams. */
  static ReadMetrics of(Metrics metrics, Collection<ServerStream<?>> streams, TailWindow window) {
    metrics.samples(
        "varve_streams_open",
        MetricType.GAUGE,
        "Reads and subscriptions that are open.",
        () -> {
          long subscriptions = streams.stream().filter(ReadMetrics::isSubscription).count();
          return new Samples()
              .add(streams.size() - subscriptions, "kind", "read")
              .add(subscriptions, "kind", "subscription");
        });
    metrics.gauge(
        "varve_streams_held_back",
        "Streams blocked by client backpressure.",
        () -> streams.stream().filter(ServerStream::isHeldBack).count());
    metrics.gauge(
        "varve_stream_cursors_open",
        "Streams that hold a cursor over the store.",
        () -> streams.stream().filter(ServerStream::holdsCursor).count());
    metrics.gauge(
        "varve_subscription_lag_max_positions",
        "Largest subscription lag on this node.",
        () -> lags(streams).max().orElse(0));
    metrics.gauge(
        "varve_subscriptions_behind",
        "Subscriptions that are more than 10,000 positions behind this node's head.",
        () -> lags(streams).filter(lag -> lag > 10_000).count());
    metrics.samples(
        "varve_subscriber_lag_positions",
        MetricType.GAUGE,
        "Lag of each subscriber's slowest subscription, for the 50 furthest behind.",
        () -> bySubscriber(streams));
    metrics.gauge(
        "varve_tail_window_bytes",
        "Bytes of recent events cached for live subscriptions.",
        window::bytes);
    return new ReadMetrics(metrics);
  }

  private static Samples bySubscriber(Collection<ServerStream<?>> streams) {
    Map<String, Long> lags = new TreeMap<>();
    for (ServerStream<?> stream : streams) {
      if (stream instanceof SubscriptionSender subscription) {
        lags.merge(subscription.subscriber, subscription.lag(), Math::max);
      }
    }
    Samples samples = new Samples();
    lags.entrySet().stream()
        .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
        .limit(MAX_SUBSCRIBERS)
        .forEach(lag -> samples.add(lag.getValue(), "subscriber", lag.getKey()));
    return samples;
  }

  private static boolean isSubscription(ServerStream<?> stream) {
    return stream instanceof SubscriptionSender;
  }

  private static java.util.stream.LongStream lags(Collection<ServerStream<?>> streams) {
    return streams.stream()
        .filter(ReadMetrics::isSubscription)
        .mapToLong(stream -> ((SubscriptionSender) stream).lag());
  }

  /** Counts the events sent by a read. */
  void sent(ReadResponse message) {
    read.inc(Events.count(message, ReadResponse.EVENTS_FIELD_NUMBER));
  }

  /** Counts the events sent by a subscription. */
  void subscribed(int events) {
    subscribed.inc(events);
  }
}
