package io.varve.client.localfirst;

import io.varve.sources.Intents;
import java.io.IOException;
import java.net.http.HttpHeaders;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * Consumes one gateway event stream, applying its events and control messages. Pull thread only.
 */
final class PulledStream {

  /** How many events are applied together. */
  private static final int BATCH = 500;

  private static final long DEFAULT_RETRY_MILLIS = 1_000;
  private static final long MAX_RETRY_MILLIS = 30_000;

  /**
   * Counts consecutive streams that a gateway ended without sending an event. Beyond a limit, a
   * request to reconnect is treated as a failure.
   */
  static final class Streak {
    private static final int MAX = 3;
    private int streams;

    /** Counts a stream; returns true and resets the count if the limit is exceeded. */
    boolean isTooLong(boolean sentSomething) {
      streams = sentSomething ? 0 : streams + 1;
      if (streams <= MAX) {
        return false;
      }
      streams = 0;
      return true;
    }
  }

  private final SyncContext sync;
  private final LoopState loop;
  private final PulledPages pages;
  private final DeniedSources refusals;
  private final Streak streak;
  private final Duration silence;
  private final Map<String, PullCursor> open;
  private final SseParser parser = new SseParser();
  private final List<Pulled> items = new ArrayList<>();
  private Optional<UUID> identity = Optional.empty();
  private boolean over;

  /**
   * Creates a consumer for one stream.
   *
   * @param streak shared by successive streams
   * @param silence the idle timeout
   * @param open the sources that the stream covers
   */
  PulledStream(
      SyncContext sync,
      LoopState loop,
      PulledPages pages,
      DeniedSources refusals,
      Streak streak,
      Duration silence,
      Map<String, PullCursor> open) {
    this.sync = sync;
    this.loop = loop;
    this.pages = pages;
    this.refusals = refusals;
    this.streak = streak;
    this.silence = silence;
    this.open = open;
  }

  /** The reconnect delay requested by the gateway, capped. */
  long retryMillis() {
    return Math.min(MAX_RETRY_MILLIS, parser.retryMillis().orElse(DEFAULT_RETRY_MILLIS));
  }

  /**
   * Consumes the stream until it ends normally.
   *
   * @throws GatewayException if it fails
   */
  void follow(ByteQueue body, ExpiryChecks expiry, GrantsChecks grants)
      throws GatewayException, InterruptedException {
    while (!over) {
      read(body, grants);
      // A denied source may have been shared since, above all by a verdict.
      if (refusals.size() > 0
          && (refusals.isRetryDue() || items.stream().anyMatch(PulledStream::isAcceptance))) {
        refusals.removeAll();
        over = true;
      }
      if (!items.isEmpty()) {
        UUID from =
            identity.orElseThrow(
                () -> GatewayException.invalidAnswer("the stream does not begin with hello"));
        List<Pulled> batch = List.copyOf(items);
        items.clear();
        // Blocks until the batch is applied, which puts backpressure on the gateway.
        sync.take(from, open.keySet(), batch);
      }
      // An idle stream gets here on each heartbeat. Events are delayed by at most one check of each
      // kind.
      over = over || grants.check();
      boolean checks = !over;
      while (checks) {
        checks = expiry.checkNext() && !body.ready();
      }
    }
  }

  private static boolean isAcceptance(Pulled item) {
    return item instanceof Pulled.Recorded recorded
        && Intents.verdictsAreIn(recorded.event().source())
        && recorded.event().type().equals(Intents.ACCEPTED);
  }

  private void read(ByteQueue body, GrantsChecks grants)
      throws GatewayException, InterruptedException {
    try {
      do {
        ByteBuffer bytes = body.take(silence);
        if (bytes == null) {
          throw GatewayException.unreachable("the stream ended");
        }
        for (SseMessage message : parser.feed(bytes)) {
          message(message, grants);
          if (over) {
            return;
          }
        }
      } while (body.ready() && items.size() < BATCH);
    } catch (IOException e) {
      throw GatewayException.unreachable("the stream broke: " + e.getMessage());
    } catch (IllegalStateException e) {
      throw GatewayException.invalidAnswer(String.valueOf(e.getMessage()));
    }
  }

  private void message(SseMessage message, GrantsChecks grants)
      throws GatewayException, InterruptedException {
    switch (message.event()) {
      case "message" -> items.add(ResponseParser.event(message.data()));
      case "hello" -> hello(ResponseParser.fields(message.data()));
      case "caught-up" ->
          items.add(
              new Pulled.UpTo(ResponseParser.fields(message.data()).number("position"), true));
      case "checkpoint" ->
          items.add(
              new Pulled.UpTo(ResponseParser.fields(message.data()).number("position"), false));
      case "grants" -> grants.changed(ResponseParser.fields(message.data()).text("tag"));
      case "reset" -> reset();
      case "reauthenticate" -> {
        sync.gateways().forgetToken();
        again(message, 0);
      }
      case "reconnect" -> {
        sync.gateways().rotate();
        again(message, retryMillis());
      }
      case "problem" ->
          throw ResponseParser.problem(
              200, HttpHeaders.of(Map.of(), (a, b) -> true), message.data());
      default -> {} // Unknown message from a newer gateway.
    }
  }

  private void hello(ResponseParser.Fields hello) throws GatewayException, InterruptedException {
    UUID now = hello.logIdentity();
    if (!sync.requireSameLog(now)) {
      over = true;
      return;
    }
    identity = Optional.of(now);
    loop.link(refusals.linkOr(GatewayConnectivity.UP));
    long head = hello.number("head");
    for (Map.Entry<String, PullCursor> entry : open.entrySet()) {
      if (entry.getValue().isTooFarBehind(head)) {
        over = true;
        var _ = pages.latest(entry.getKey());
      }
    }
  }

  /** Ends this stream normally so that the caller reconnects. */
  private void again(SseMessage message, long waitMillis)
      throws GatewayException, InterruptedException {
    over = true;
    if (streak.isTooLong(identity.isPresent() && !items.isEmpty())) {
      throw GatewayException.of(0, "RECONNECT", message.event() + ": " + message.data());
    }
    Thread.sleep(waitMillis);
  }

  /** Handles a reset: the log was replaced, or its head is behind the pulled position. */
  private void reset() throws GatewayException, InterruptedException {
    over = true;
    items.clear();
    ResponseParser.Fields head = ResponseParser.fields(sync.gateways().get("/v1/head"));
    if (!sync.requireSameLog(head.logIdentity())) {
      return;
    }
    long at = head.number("head");
    if (open.values().stream().allMatch(followed -> followed.position() <= at)) {
      throw GatewayException.of(
          0, "RESET", "the gateway's head is behind the events already pulled");
    }
    sync.change(ledger -> {
      ledger.sources().rereadFromStart();
      return true;
    });
  }
}
