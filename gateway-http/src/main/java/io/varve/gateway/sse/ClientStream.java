package io.varve.gateway.sse;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpResponseWriter;
import io.netty.channel.EventLoop;
import io.varve.client.ReadOptions;
import io.varve.client.retry.Backoff;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One client's stream: what it is still to be sent, and how it comes by more.
 *
 * <p>Either it lacks events, and fetches them a page at a time, the next once its client has taken
 * most of the last; or it is live, and its feed offers it each event. One that cannot take what it
 * is offered lacks events again. {@code upTo} is its whole memory: everything it selects up to
 * there was queued, nothing behind it.
 *
 * <p>The connection takes one piece at a time and says when it has: what lies in between is bounded
 * by that piece and the queue, and those by the stream's share. Thread-safe.
 */
final class ClientStream {

  private static final Duration RENEW_EVERY = Duration.ofMillis(1_500);

  private enum Mode {
    /** It lacks events, and will fetch some when there is room. */
    BEHIND,
    /** It waits for a page, or to join its feed. */
    FETCHING,
    /** Its feed offers it what comes. */
    LIVE,
    /** It must say nothing of the log any more. */
    HALTED,
    /** It says its last words. */
    ENDING,
    /** It is over. */
    ENDED
  }

  /**
   * Live events that come so soon after a write gather for the next: a write costs as much as
   * dozens of them, for every stream.
   */
  private static final long GATHER_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  private final StreamContext streams;
  private final Fetcher fetcher;
  private final LogHistory history;
  private final Selection selection;
  private final Omissions omissions;
  private final boolean takesMissing;
  private final long head;
  private final EventLoop loop;
  private final HttpResponseWriter out;

  // Touched by the streams' thread only.
  @Nullable Feed feed;
  @Nullable Session session;
  final Backoff backoff = new Backoff(Retries.POLICY);
  private boolean toldOfExpiry;
  private long askedToRenewNanos = System.nanoTime();

  // Guarded by this.
  private final FrameQueue queue;
  private Mode mode = Mode.BEHIND;
  private long upTo;
  private long told;
  private long toldNanos = System.nanoTime();
  private boolean wantsCaughtUp = true;
  private long liveBehind = Long.MAX_VALUE;
  private boolean scheduled;
  private boolean gathering;
  private long writtenNanos = System.nanoTime() - GATHER_NANOS;
  private long endingNanos;
  private int typicalBytes = CatchUp.TYPICAL_BYTES;

  /**
   * A stream that waits to be started.
   *
   * @param after it lacks everything behind this position
   * @param head the head that its client is told first
   * @param loop the connection's thread
   * @param out where it writes; headers have been written
   */
  ClientStream(
      StreamContext streams,
      Fetcher fetcher,
      LogHistory history,
      StreamQuery query,
      long after,
      long head,
      EventLoop loop,
      HttpResponseWriter out) {
    this.streams = streams;
    this.fetcher = fetcher;
    this.queue = new FrameQueue(streams.memory());
    this.history = history;
    this.selection = query.selection();
    this.omissions = query.omissions();
    this.takesMissing = query.missing();
    this.upTo = after;
    this.told = after;
    this.head = head;
    this.loop = loop;
    this.out = out;
  }

  Selection selection() {
    return selection;
  }

  /** Reads that together give what it is about. */
  List<ReadOptions.Builder> reads() {
    return selection.reads().stream()
        .map(read -> takesMissing ? read.tellMissing() : read)
        .toList();
  }

  LogHistory history() {
    return history;
  }

  /** The head when it began: it has not caught up before it has reached that. */
  long head() {
    return head;
  }

  synchronized long upTo() {
    return upTo;
  }

  synchronized int typicalBytes() {
    return typicalBytes;
  }

  /** Whether it lacks events that exist. */
  synchronized boolean isBehind() {
    return mode == Mode.BEHIND || mode == Mode.FETCHING;
  }

  /** Whether its connection has ended. */
  synchronized boolean isOver() {
    return mode == Mode.ENDED;
  }

  /** What lies here for its client, in bytes. */
  synchronized int bufferedBytes() {
    return queue.bytes();
  }

  /** How long its client has taken nothing though there is something, in nanoseconds. */
  synchronized long stalledNanos(long nowNanos) {
    return queue.stalledNanos(nowNanos);
  }

  // ---- events ----

  /** Says first words, and begins to fetch. */
  synchronized void start(List<Frame> first) {
    if (mode == Mode.ENDED) {
      return; // It went before it was its turn.
    }
    first.forEach(this::add);
    schedule();
  }

  /** A page that was fetched. */
  void page(CatchUp.Page page) {
    synchronized (this) {
      if (mode != Mode.FETCHING) {
        return;
      }
      long size = 0;
      for (Frame frame : page.frames()) {
        add(frame);
        size += frame.size();
      }
      if (!page.frames().isEmpty()) {
        typicalBytes = (int) (size / page.frames().size());
      }
      upTo = Math.max(upTo, page.upTo());
      tellPassed(System.nanoTime());
      mode = Mode.BEHIND;
    }
    schedule();
  }

  /**
   * The feed has all that it lacks.
   *
   * @return whether it follows the feed from now on
   */
  boolean live(List<Frame> frames, long feedUpTo, boolean feedCaughtUp) {
    synchronized (this) {
      if (mode != Mode.FETCHING) {
        return false;
      }
      frames.forEach(this::add);
      upTo = Math.max(upTo, feedUpTo);
      liveBehind = upTo;
      mode = Mode.LIVE;
      if (feedCaughtUp) {
        tellCaughtUp();
      }
    }
    schedule();
    return true;
  }

  /**
   * The next event it selects.
   *
   * @return false if it does not follow the feed any more
   */
  boolean offer(Frame frame) {
    synchronized (this) {
      if (mode != Mode.LIVE) {
        return false;
      }
      if (frame.position() <= upTo) {
        // It had read further than the feed was.
        return true;
      }
      int held = queue.bytes();
      if (held > 0 && held + frame.size() > streams.memory().share()) {
        upTo = frame.position() - 1;
        liveBehind = Long.MAX_VALUE;
        wantsCaughtUp = true;
        mode = Mode.BEHIND;
      } else {
        add(frame);
        upTo = frame.position();
        if (gathers()) {
          return true;
        }
      }
    }
    schedule();
    return isLive();
  }

  /** Whether what waits may wait for more; then it is certain to be written soon. */
  private boolean gathers() {
    long left = writtenNanos + GATHER_NANOS - System.nanoTime();
    if (left <= 0 || queue.bytes() > streams.memory().share() / 4) {
      return false;
    }
    if (!gathering) {
      gathering = true;
      var unused = loop.schedule(this::gathered, left, TimeUnit.NANOSECONDS);
    }
    return true;
  }

  private void gathered() {
    synchronized (this) {
      gathering = false;
    }
    drain();
  }

  /** The feed has caught up with the log. */
  boolean caughtUp(long position) {
    synchronized (this) {
      if (mode != Mode.LIVE) {
        return false;
      }
      upTo = Math.max(upTo, position);
      tellCaughtUp();
    }
    schedule();
    return true;
  }

  /** The feed has come so far. */
  boolean passed(long position, long nowNanos) {
    synchronized (this) {
      if (mode != Mode.LIVE) {
        return false;
      }
      upTo = Math.max(upTo, position);
      tellPassed(nowNanos);
    }
    if (hasWork()) {
      schedule();
    }
    return true;
  }

  private synchronized boolean isLive() {
    return mode == Mode.LIVE;
  }

  private void tellCaughtUp() {
    if (wantsCaughtUp) {
      wantsCaughtUp = false;
      add(Frame.caughtUp(upTo));
      told(upTo, System.nanoTime());
    }
  }

  private void tellPassed(long nowNanos) {
    long skipped = upTo - told;
    boolean due =
        skipped >= Math.max(1, streams.options().checkpointPositions() / 2)
            || (skipped > 0
                && nowNanos - toldNanos >= streams.options().checkpointInterval().toNanos());
    // A client that takes nothing is told when it does: words for it must not pile up.
    if (due && !queue.hasWaiting()) {
      add(Frame.checkpoint(upTo));
      told(upTo, nowNanos);
    }
  }

  private void told(long position, long nowNanos) {
    told = position;
    toldNanos = nowNanos;
  }

  private void add(Frame frame) {
    Optional<Frame> sent = omissions.apply(frame);
    sent.ifPresent(queue::add);
    if (sent.isPresent() && frame.position() > 0) {
      told(frame.position(), System.nanoTime());
    }
  }

  // ---- time ----

  /** Looks after what time brings. Called by the streams' thread. */
  void tick(long nowNanos, Instant now) {
    StreamOptions options = streams.options();
    boolean cut = false;
    synchronized (this) {
      if (queue.isSilent(options.heartbeat(), nowNanos)
          && mode != Mode.ENDING
          && mode != Mode.ENDED) {
        add(Frame.HEARTBEAT);
      }
      cut =
          stalledNanos(nowNanos) >= options.stallLimit().toNanos()
              || (mode == Mode.ENDING && nowNanos - endingNanos >= options.drain().toNanos());
    }
    if (cut) {
      cut();
      return;
    }
    Session known = session;
    if (known != null && known.expires().isPresent()) {
      Instant expires = known.expires().get();
      Duration left = Duration.between(now, expires);
      if (left.isNegative() || left.isZero()) {
        end(List.of(Frame.reauthenticate(expires)));
      } else if (known.caller().renewable()) {
        // Again and again: the login may not be renewed yet, or another gateway was shown the new
        // one.
        if (known.isEnding(now) && nowNanos - askedToRenewNanos >= RENEW_EVERY.toNanos()) {
          askedToRenewNanos = nowNanos;
          addUnlessEnding(Frame.renew(expires));
        }
      } else if (!toldOfExpiry && left.compareTo(options.expiryNotice()) <= 0) {
        toldOfExpiry = true;
        addUnlessEnding(Frame.reauthenticate(expires));
      }
    }
    if (hasWork()) {
      schedule();
    }
  }

  private synchronized boolean hasWork() {
    return queue.hasWaiting();
  }

  private synchronized void addUnlessEnding(Frame frame) {
    if (mode != Mode.ENDING && mode != Mode.ENDED && mode != Mode.HALTED) {
      add(frame);
    }
  }

  /** Does without the notice: the token was about to end when the stream began. */
  void expectExpiry() {
    toldOfExpiry = true;
  }

  // ---- ending ----

  /** Says nothing of the log any more; {@link #end} is to follow. */
  synchronized void halt() {
    if (mode != Mode.ENDING && mode != Mode.ENDED) {
      queue.clear();
      mode = Mode.HALTED;
    }
  }

  /**
   * Says last words and ends. What has not gone out yet is left out: the client resumes behind what
   * it has got.
   */
  void end(List<Frame> last) {
    synchronized (this) {
      if (mode == Mode.ENDING || mode == Mode.ENDED) {
        return;
      }
      queue.clear();
      last.forEach(this::add);
      mode = Mode.ENDING;
      endingNanos = System.nanoTime();
    }
    schedule();
  }

  /** Ends the connection, or the stream of it, at once. */
  void cut() {
    out.abort();
  }

  /** The connection has ended, from whichever side. */
  synchronized void ended() {
    queue.clear();
    queue.taken();
    mode = Mode.ENDED;
  }

  // ---- the connection ----

  private void schedule() {
    synchronized (this) {
      if (scheduled) {
        return;
      }
      scheduled = true;
    }
    loop.execute(this::drain);
  }

  /**
   * Hands the next piece to the connection if it has taken the last. On the connection's thread.
   */
  private void drain() {
    List<Frame> taken;
    boolean close = false;
    boolean fetch = false;
    long live;
    synchronized (this) {
      scheduled = false;
      taken = queue.take();
      if (!taken.isEmpty()) {
        writtenNanos = System.nanoTime();
      }
      live = liveBehind;
      if (mode == Mode.ENDING && queue.isEmpty()) {
        mode = Mode.ENDED;
        close = true;
      }
      if (mode == Mode.BEHIND && queue.bytes() <= streams.memory().share() / 2) {
        mode = Mode.FETCHING;
        fetch = true;
      }
    }
    if (fetch) {
      fetcher.fetchSoon(this);
    }
    if (close) {
      out.close();
    } else if (!taken.isEmpty()) {
      write(taken, live);
    }
  }

  private void write(List<Frame> frames, long live) {
    HttpData data = FrameQueue.joined(frames);
    if (!out.tryWrite(data)) {
      // It is over; whoever waits for that is told by the connection.
      return;
    }
    CompletableFuture<Void> unused =
        out.whenConsumed()
            .handle(
                (consumed, failure) -> {
                  consumed();
                  return null;
                });
    int events = 0;
    Instant now = streams.now();
    for (Frame frame : frames) {
      if (frame.recorded().isPresent()) {
        events++;
        if (frame.position() > live) {
          streams.metrics().delivered(frame.recorded().get(), now);
        }
      }
    }
    streams.metrics().sent(events, data.length());
  }

  private void consumed() {
    synchronized (this) {
      queue.taken();
      scheduled = true;
    }
    drain();
  }
}
