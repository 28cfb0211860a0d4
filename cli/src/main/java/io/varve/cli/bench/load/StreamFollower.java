package io.varve.cli.bench.load;

import io.varve.cli.gateway.GatewayResponses;
import java.net.URLEncoder;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.TimeUnit;

/**
 * Follows a gateway stream and measures latency from the recorded time (leader's clock) to arrival
 * (local clock). A closed stream is reopened after the last event. Unannounced closes and
 * out-of-order events count as errors.
 */
final class StreamFollower {
  private static final long PAUSE_MILLIS = 50;
  private static final String RECORDED = "\"recorded\":\"";

  private static final Flow.Subscription NOTHING =
      new Flow.Subscription() {
        @Override
        public void request(long count) {}

        @Override
        public void cancel() {}
      };

  private final GatewayClient client;
  private final String path;
  private final Meter meter;
  private final CompletableFuture<Void> caughtUp = new CompletableFuture<>();

  /** The resume position: the last id received, initially the head. */
  private volatile String after = "head";

  private volatile long position;
  private volatile boolean stopped;
  private volatile Flow.Subscription reading = NOTHING;

  /**
   * Follows what matches a filter from now on.
   *
   * @param filter the filter, JSON
   * @param meter counts the deliveries
   */
  StreamFollower(GatewayClient client, String filter, Meter meter) {
    this.client = client;
    this.path = "/v1/stream?filter=" + URLEncoder.encode(filter, StandardCharsets.UTF_8);
    this.meter = meter;
  }

  /**
   * Opens the stream.
   *
   * @return completes once the stream has caught up; fails if it cannot be opened
   */
  CompletableFuture<Void> start() {
    open();
    return caughtUp;
  }

  void stop() {
    stopped = true;
    reading.cancel();
  }

  private void open() {
    var _ =
        client.stream(
                path + "&after=" + after,
                head ->
                    head.statusCode() == 200
                        ? HttpResponse.BodySubscribers.fromSubscriber(new Lines(), lines -> "")
                        : HttpResponse.BodySubscribers.ofString(StandardCharsets.UTF_8))
            .whenComplete((answer, failure) -> {
              if (failure == null && answer.statusCode() == 200) {
                again();
                return;
              }
              if (!stopped) {
                meter.error();
              }
              boolean first =
                  caughtUp.completeExceptionally(
                      failure == null
                          ? GatewayResponses.refused("the gateway did not open the stream", answer)
                          : failure);
              if (!first) {
                again();
              }
            });
  }

  private void again() {
    if (!stopped) {
      CompletableFuture.delayedExecutor(PAUSE_MILLIS, TimeUnit.MILLISECONDS).execute(this::open);
    }
  }

  /** One stream's lines. Called by one thread at a time. */
  private final class Lines implements Flow.Subscriber<List<ByteBuffer>> {
    private final StringBuilder text = new StringBuilder();
    private String type = "";
    private String id = "";
    private String data = "";
    private boolean reported;
    private String recordedText = "";
    private Instant recorded = Instant.EPOCH;

    @Override
    public void onSubscribe(Flow.Subscription subscription) {
      reading = subscription;
      if (stopped) {
        subscription.cancel();
      } else {
        subscription.request(Long.MAX_VALUE);
      }
    }

    /** The JDK's own way to split lines costs more than the gateway spends on sending them. */
    @Override
    public void onNext(List<ByteBuffer> chunks) {
      for (ByteBuffer chunk : chunks) {
        byte[] bytes = new byte[chunk.remaining()];
        chunk.get(bytes);
        // All that is read here is ASCII.
        text.append(new String(bytes, StandardCharsets.ISO_8859_1));
      }
      int from = 0;
      for (int end = text.indexOf("\n"); end >= 0; end = text.indexOf("\n", from)) {
        line(text.substring(from, end));
        from = end + 1;
      }
      text.delete(0, from);
    }

    private void line(String line) {
      if (line.isEmpty()) {
        message();
      } else if (line.startsWith("data: ")) {
        data = line.substring("data: ".length());
      } else if (line.startsWith("event: ")) {
        type = line.substring("event: ".length());
      } else if (line.startsWith("id: ")) {
        id = line.substring("id: ".length());
      }
    }

    private void message() {
      if (type.isEmpty() && !data.isEmpty()) {
        event();
      } else if (type.equals("caught-up")) {
        caughtUp.complete(null);
      } else if (type.equals("reconnect") || type.equals("reauthenticate")) {
        reported = true;
      }
      if (!id.isEmpty()) {
        after = id;
      }
      type = "";
      id = "";
      data = "";
    }

    private void event() {
      // The last match cannot be in a payload: only values set by this benchmark follow it.
      int from = data.lastIndexOf(RECORDED) + RECORDED.length();
      String time = data.substring(from, data.indexOf('"', from));
      // Events of one Raft entry share a timestamp, and parsing it dominates the cost.
      if (!time.equals(recordedText)) {
        recordedText = time;
        recorded = Instant.parse(time);
      }
      meter.took(ChronoUnit.MICROS.between(recorded, Instant.now()));
      long next = Long.parseLong(id);
      if (next <= position) {
        meter.error();
      }
      position = next;
    }

    /** The error is counted when the request's future fails. */
    @Override
    public void onError(Throwable failure) {}

    @Override
    public void onComplete() {
      if (!reported && !stopped) {
        meter.error();
      }
    }
  }
}
