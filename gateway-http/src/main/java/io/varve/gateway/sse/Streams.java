package io.varve.gateway.sse;

import com.linecorp.armeria.common.RequestHeaders;
import io.varve.gateway.cluster.Cluster;
import io.varve.gateway.cluster.ServedLogs;
import io.varve.gateway.http.Authenticator;
import io.varve.gateway.http.Caller;
import io.varve.gateway.http.Problem;
import io.varve.gateway.http.ProblemCode;
import io.varve.gateway.http.ProblemException;
import io.varve.metrics.Metrics;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/**
 * Manages the lifecycle of a gateway's streams. {@link Sessions} tracks their credentials, {@link
 * Fetcher} and {@link Feeds} supply events, and {@link StreamMemory} limits their buffers. Never
 * blocks; thread-safe.
 */
final class Streams {

  /** The interval of periodic checks, unless a tenth of a configured interval is shorter. */
  private static final Duration TICK = Duration.ofSeconds(1);

  private static final Duration SHORTEST_TICK = Duration.ofMillis(10);

  /** Streams stalled for this long may be disconnected under memory pressure. */
  private static final Duration SLOW = Duration.ofSeconds(10);

  /** The maximum number of other logs with open streams; each needs a subscription. */
  private static final int MAX_FOLLOWED = 1_000;

  /** The timeout for fetching a replaced log's new identity. */
  private static final Duration IDENTITY_LIMIT = Duration.ofSeconds(5);

  private final StreamContext context;
  private final Fetcher fetcher;
  private final Cluster own;
  private final Map<String, LogHistories> histories = new ConcurrentHashMap<>();
  private final Sessions sessions;
  private final AtomicInteger count = new AtomicInteger();
  private final CompletableFuture<Void> over = new CompletableFuture<>();
  private volatile boolean closing;
  private volatile int behind;
  private volatile int followedLogs;

  /** Set before {@code closing}, or a periodic check in between would cut every stream. */
  private volatile long closingNanos;

  // Confined to the stream thread.
  private final Set<ClientStream> open = new LinkedHashSet<>();

  Streams(
      ServedLogs logs,
      Authenticator authenticator,
      StreamOptions options,
      Metrics registry,
      Clock clock) {
    this.own = logs.own();
    this.context =
        new StreamContext(
            options,
            clock,
            new StreamThread(),
            new StreamMemory(options.bufferBytes(), options.streamBufferBytes()),
            new StreamMetrics(registry));
    this.fetcher = new Fetcher(context);
    this.sessions = new Sessions(authenticator, context);
    registry.gauge("varve_gateway_streams_open", "Open streams.", count::get);
    registry.gauge(
        "varve_gateway_streams_behind",
        "Streams that read from the log because their clients are slow.",
        () -> behind);
    registry.gauge(
        "varve_gateway_upstream_subscriptions",
        "Subscriptions to the cluster.",
        () -> feeds().mapToInt(Feeds::count).sum());
    registry.gauge(
        "varve_gateway_stream_buffer_bytes",
        "Memory used by events that wait for clients.",
        context.memory()::bytes);
    context.thread().every(tick(options), this::tick);
  }

  private static Duration tick(StreamOptions options) {
    Duration shortest = TICK;
    for (Duration time :
        List.of(
            options.heartbeat(),
            options.recheck(),
            options.linger(),
            options.stallLimit(),
            options.drain(),
            options.checkpointInterval())) {
      Duration tenth = time.dividedBy(10);
      shortest = tenth.compareTo(shortest) < 0 ? tenth : shortest;
    }
    return shortest.compareTo(SHORTEST_TICK) < 0 ? SHORTEST_TICK : shortest;
  }

  StreamContext context() {
    return context;
  }

  Fetcher fetcher() {
    return fetcher;
  }

  /** Returns the log's current history. */
  LogHistory history(Cluster log) {
    return histories
        .computeIfAbsent(
            log.name(),
            name -> new LogHistories(log, context, fetcher, shareOf(log), this::replaced))
        .current();
  }

  /** Logs other than the main log get one feed each and split a single buffer budget. */
  private Feeds.Share shareOf(Cluster log) {
    StreamOptions options = context.options();
    return log == own
        ? new Feeds.Share(options.maxSelections(), options.ringBytes())
        : new Feeds.Share(0, 2 * options.ringBytes() / MAX_FOLLOWED);
  }

  /** Rejects a stream on an additional log if too many logs have streams. */
  void requireCapacityFor(Cluster log) {
    if (log != own && followedLogs >= MAX_FOLLOWED && history(log).feeds.count() == 0) {
      context.metrics().refused();
      throw new ProblemException(
          Problem.of(
                  ProblemCode.OVERLOADED,
                  "this gateway is streaming too many logs (limit "
                      + MAX_FOLLOWED
                      + "); try another one")
              .retryAfter(context.options().linger()));
    }
  }

  private Stream<Feeds> feeds() {
    return histories.values().stream().map(log -> log.current().feeds);
  }

  boolean isClosing() {
    return closing;
  }

  // ---- beginning and ending ----

  /**
   * Registers and starts a stream, from any thread.
   *
   * @param firstAndLast whether to end the stream after the initial frames
   */
  void begin(
      ClientStream stream,
      RequestHeaders credentials,
      Caller caller,
      List<Frame> words,
      boolean firstAndLast) {
    count.incrementAndGet();
    context.metrics().opened();
    context
        .thread()
        .execute(() -> {
          open.add(stream);
          context.memory().divideAmong(open.size());
          sessions.add(stream, credentials, caller);
          if (firstAndLast) {
            stream.end(words);
            return;
          }
          if (closing) {
            List<Frame> all = new ArrayList<>(words);
            all.addAll(handOver());
            stream.end(all);
            return;
          }
          stream.start(words);
          stream.reportGrants(caller.grants());
          if (stream.history().isOver()) {
            reset(stream.history().log(), List.of(stream));
          }
        });
  }

  /** Unregisters a stream whose connection has ended, from any thread. */
  void ended(ClientStream stream) {
    stream.ended();
    count.decrementAndGet();
    context
        .thread()
        .execute(() -> {
          if (!open.remove(stream)) {
            return;
          }
          context.memory().divideAmong(open.size());
          Feed feed = stream.feed;
          if (feed != null) {
            feed.detach(stream);
          }
          sessions.remove(stream);
          closeIfOver();
        });
  }

  // ---- log replacement ----

  private void replaced(LogHistory ended) {
    context
        .thread()
        .execute(() -> {
          ended.feeds.closeAll();
          reset(ended.log(), open.stream().filter(stream -> stream.history() == ended).toList());
        });
  }

  /** Ends the streams of a replaced log with a reset frame. */
  private void reset(Cluster log, List<ClientStream> ended) {
    ended.forEach(ClientStream::halt);
    CompletableFuture<Void> _ =
        log.identity()
            .orTimeout(IDENTITY_LIMIT.toMillis(), TimeUnit.MILLISECONDS)
            .handle((identity, failure) -> {
              Optional<UUID> known = failure == null ? Optional.of(identity) : Optional.empty();
              List<Frame> last =
                  List.of(
                      Frame.reset(
                          known,
                          "the log's identity has changed: the cluster was restored or"
                              + " replaced"));
              ended.forEach(stream -> stream.end(last));
              return null;
            });
  }

  // ---- periodic checks ----

  private void tick() {
    long nowNanos = System.nanoTime();
    Instant now = context.now();
    int lacking = 0;
    for (ClientStream stream : List.copyOf(open)) {
      stream.tick(nowNanos, now);
      lacking += stream.isBehind() ? 1 : 0;
    }
    behind = lacking;
    feeds()
        .forEach(feeds -> {
          feeds.sweep(nowNanos);
          feeds.closeIdle(context.options().linger(), nowNanos);
        });
    followedLogs = (int) feeds().filter(feeds -> feeds.count() > 0).count();
    relieve(nowNanos);
    sessions.recheck(nowNanos);
    if (closing && nowNanos - closingNanos >= context.options().drain().toNanos()) {
      List.copyOf(open).forEach(ClientStream::cut);
    }
  }

  /** Disconnects the longest-stalled streams while the memory budget is exceeded. */
  private void relieve(long nowNanos) {
    long excess = context.memory().excess();
    if (excess <= 0) {
      return;
    }
    List<ClientStream> slow =
        new ArrayList<>(
            open.stream()
                .filter(stream -> stream.stalledNanos(nowNanos) >= SLOW.toNanos())
                .toList());
    slow.sort(
        Comparator.comparingLong((ClientStream stream) -> stream.stalledNanos(nowNanos))
            .reversed());
    for (ClientStream stream : slow) {
      if (excess <= 0) {
        return;
      }
      excess -= stream.bufferedBytes();
      context.metrics().cutSlow();
      stream.cut();
    }
  }

  // ---- closing ----

  /** Asks all clients to reconnect, then closes. */
  CompletableFuture<Void> shutdown() {
    closingNanos = System.nanoTime();
    closing = true;
    context
        .thread()
        .execute(() -> {
          List.copyOf(open).forEach(stream -> stream.end(handOver()));
          closeIfOver();
        });
    return over;
  }

  /** Returns frames that spread reconnects over 2 to 10 s, depending on the number of streams. */
  private List<Frame> handOver() {
    long spread = Math.max(2_000, Math.min(10_000, 2L * open.size()));
    long retry = 500 + ThreadLocalRandom.current().nextLong(spread);
    return List.of(Frame.retry(retry), Frame.reconnect("shutdown"));
  }

  private void closeIfOver() {
    if (closing && open.isEmpty()) {
      feeds().forEach(Feeds::closeAll);
      context.thread().close();
      fetcher.close();
      over.complete(null);
    }
  }
}
