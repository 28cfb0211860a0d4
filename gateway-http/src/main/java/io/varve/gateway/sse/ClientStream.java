package io.varve.gateway.sse;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpResponseWriter;
import io.netty.channel.EventLoop;
import io.varve.client.ReadOptions;
import io.varve.client.internal.retry.Backoff;
import io.varve.gateway.cluster.ShareCache;
import io.varve.gateway.http.Caller;
import io.varve.gateway.http.Permissions;
import io.varve.gateway.http.Problems;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The state and send queue of one client's event stream.
 *
 * <p>A stream is either catching up or live. While catching up, it fetches a page whenever the
 * client has consumed most of the previous one. While live, its feed offers it each event; if the
 * queue is full, it goes back to catching up. {@code upTo} is its only cursor: every selected event
 * up to that position has been queued, and none after it.
 *
 * <p>Only one chunk is in flight on the connection at a time. That chunk and the queue are bounded
 * by {@link StreamMemory}. Thread-safe.
 */
final class ClientStream {

  private static final Duration RENEW_EVERY = Duration.ofMillis(1_500);

  private enum Mode {
    /** Catching up; fetches a page once the queue has space. */
    BEHIND,
    /** Waiting for a page or to join the feed. */
    FETCHING,
    /** Receiving events from the feed. */
    LIVE,
    /** Must send no more log data. */
    HALTED,
    /** Sending the final frames. */
    ENDING,
    ENDED
  }

  /**
   * Live events arriving within this time of a write are batched, because each write to each stream
   * costs as much as dozens of events.
   */
  private static final long GATHER_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  private final StreamContext streams;
  private final Fetcher fetcher;
  private final LogHistory history;
  private final FeedSelection selection;
  private final StreamAccess access;
  private final Omissions omissions;
  private final boolean takesMissing;
  private final long head;
  private final EventLoop loop;
  private final HttpResponseWriter out;

  // Confined to the stream thread.
  @Nullable Feed feed;
  @Nullable Session session;
  final Backoff backoff = new Backoff(Retries.POLICY);
  private boolean expiryNoticeSent;
  private long askedToRenewNanos = System.nanoTime();

  // Guarded by this.
  private final FrameQueue queue;
  private final Optional<Confirmations> confirmations;
  private Mode mode = Mode.BEHIND;
  private Optional<String> grantsTag;
  private long upTo;
  private long reported;
  private long reportedNanos = System.nanoTime();
  private boolean wantsCaughtUp = true;
  private long liveAfter = Long.MAX_VALUE;
  private boolean scheduled;
  private boolean gathering;
  private long writtenNanos = System.nanoTime() - GATHER_NANOS;
  private long endingNanos;
  private int typicalBytes = CatchUp.TYPICAL_BYTES;

  /**
   * Creates an unstarted stream.
   *
   * @param after the exclusive start position
   * @param head the head reported in the hello frame
   * @param openedNanos when the request arrived
   * @param loop the connection's event loop
   * @param out the response, with headers already written
   */
  ClientStream(
      StreamContext streams,
      Fetcher fetcher,
      LogHistory history,
      StreamQuery query,
      StreamAccess access,
      long after,
      long head,
      long openedNanos,
      EventLoop loop,
      HttpResponseWriter out) {
    this.streams = streams;
    this.fetcher = fetcher;
    this.queue = new FrameQueue(streams.memory());
    this.history = history;
    this.selection = query.selection();
    this.access = access;
    this.omissions = query.omissions();
    this.takesMissing = query.missing();
    this.confirmations =
        query.confirm()
            ? Optional.of(new Confirmations(history, openedNanos, streams.options().heartbeat()))
            : Optional.empty();
    this.grantsTag = query.grantsTag();
    this.upTo = after;
    this.reported = after;
    this.head = head;
    this.loop = loop;
    this.out = out;
  }

  FeedSelection selection() {
    return selection;
  }

  /** Returns the reads that together cover the selection. */
  List<ReadOptions.Builder> reads() {
    return selection.reads().stream()
        .map(read -> takesMissing ? read.tellMissing() : read)
        .toList();
  }

  LogHistory history() {
    return history;
  }

  /** Returns the head at the stream's start, which it must reach to count as caught up. */
  long head() {
    return head;
  }

  synchronized long upTo() {
    return upTo;
  }

  synchronized int typicalBytes() {
    return typicalBytes;
  }

  synchronized boolean isBehind() {
    return mode == Mode.BEHIND || mode == Mode.FETCHING;
  }

  /** Whether the connection has ended. */
  synchronized boolean isOver() {
    return mode == Mode.ENDED;
  }

  synchronized int bufferedBytes() {
    return queue.bytes();
  }

  /** Returns how long the client has left pending data unconsumed. */
  synchronized long stalledNanos(long nowNanos) {
    return queue.stalledNanos(nowNanos);
  }

  // ---- events ----

  /** Queues the initial frames and starts fetching. */
  synchronized void start(List<Frame> first) {
    if (mode == Mode.ENDED) {
      return; // The client has already disconnected.
    }
    first.forEach(this::add);
    schedule();
  }

  /** Queues a fetched page. */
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
      sendCheckpointIfDue(System.nanoTime());
      mode = Mode.BEHIND;
    }
    schedule();
  }

  /**
   * Queues the remaining backlog from the feed and switches to live mode.
   *
   * @return whether the stream is now live
   */
  boolean live(List<Frame> frames, long feedUpTo, boolean feedCaughtUp) {
    synchronized (this) {
      if (mode != Mode.FETCHING) {
        return false;
      }
      frames.forEach(this::add);
      upTo = Math.max(upTo, feedUpTo);
      liveAfter = upTo;
      mode = Mode.LIVE;
      if (feedCaughtUp) {
        sendCaughtUp();
      }
    }
    schedule();
    return true;
  }

  /**
   * Queues the next selected event from the feed.
   *
   * @return false if the stream is no longer live
   */
  boolean offer(Frame frame) {
    synchronized (this) {
      if (mode != Mode.LIVE) {
        return false;
      }
      if (frame.position() <= upTo) {
        // A catch-up read got ahead of the feed.
        return true;
      }
      int held = queue.bytes();
      if (held > 0 && held + frame.size() > streams.memory().share()) {
        upTo = frame.position() - 1;
        liveAfter = Long.MAX_VALUE;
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

  /** Returns whether to delay the write for batching, and if so schedules it. */
  private boolean gathers() {
    long left = writtenNanos + GATHER_NANOS - System.nanoTime();
    if (left <= 0 || queue.bytes() > streams.memory().share() / 4) {
      return false;
    }
    if (!gathering) {
      gathering = true;
      var _ = loop.schedule(this::gathered, left, TimeUnit.NANOSECONDS);
    }
    return true;
  }

  private void gathered() {
    synchronized (this) {
      gathering = false;
    }
    drain();
  }

  /** Handles the feed reaching the head. Returns false if the stream is not live. */
  boolean caughtUp(long position) {
    synchronized (this) {
      if (mode != Mode.LIVE) {
        return false;
      }
      upTo = Math.max(upTo, position);
      sendCaughtUp();
    }
    schedule();
    return true;
  }

  /** Advances to the feed's position. Returns false if the stream is not live. */
  boolean passed(long position, long nowNanos) {
    synchronized (this) {
      if (mode != Mode.LIVE) {
        return false;
      }
      upTo = Math.max(upTo, position);
      sendCheckpointIfDue(nowNanos);
    }
    if (hasWork()) {
      schedule();
    }
    return true;
  }

  private synchronized boolean isLive() {
    return mode == Mode.LIVE;
  }

  private void sendCaughtUp() {
    if (wantsCaughtUp) {
      wantsCaughtUp = false;
      confirmIfDue(System.nanoTime());
      add(Frame.caughtUp(upTo));
      reported(upTo, System.nanoTime());
    }
  }

  private void confirmIfDue(long nowNanos) {
    confirmations.flatMap(asked -> asked.due(upTo, nowNanos)).ifPresent(this::add);
  }

  private void sendCheckpointIfDue(long nowNanos) {
    long skipped = upTo - reported;
    boolean due =
        skipped >= Math.max(1, streams.options().checkpointPositions() / 2)
            || (skipped > 0
                && nowNanos - reportedNanos >= streams.options().checkpointInterval().toNanos());
    // Wait for an empty queue, so that checkpoints do not pile up for a stalled client.
    if (due && !queue.hasWaiting()) {
      add(Frame.checkpoint(upTo));
      reported(upTo, nowNanos);
    }
  }

  private void reported(long position, long nowNanos) {
    reported = position;
    reportedNanos = nowNanos;
  }

  private void add(Frame frame) {
    Optional<Frame> sent = omissions.apply(frame);
    sent.ifPresent(queue::add);
    if (sent.isPresent() && frame.position() > 0) {
      reported(frame.position(), System.nanoTime());
    }
  }

  // ---- periodic checks ----

  /** Checks for due heartbeats, timeouts and token expiry. Runs on the stream thread. */
  void tick(long nowNanos, Instant now) {
    StreamOptions options = streams.options();
    boolean cut = false;
    synchronized (this) {
      if (mode == Mode.LIVE) {
        confirmIfDue(nowNanos);
      }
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
        // Keep asking: the login may not be renewed yet, or the renewal went to another gateway.
        if (known.isEnding(now) && nowNanos - askedToRenewNanos >= RENEW_EVERY.toNanos()) {
          askedToRenewNanos = nowNanos;
          addUnlessEnding(Frame.renew(expires));
        }
      } else if (!expiryNoticeSent && left.compareTo(options.expiryNotice()) <= 0) {
        expiryNoticeSent = true;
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

  private synchronized boolean isEnding() {
    return mode == Mode.HALTED || mode == Mode.ENDING || mode == Mode.ENDED;
  }

  private synchronized void addUnlessEnding(Frame frame) {
    if (!isEnding()) {
      add(frame);
    }
  }

  /** Ends the stream unless this caller may read it, and reports changed grants. */
  void reauthorize(Caller reauthenticated) {
    var _ =
        access
            .reauthorize(reauthenticated)
            .whenComplete((grants, failure) -> {
              if (failure == null) {
                reportGrants(grants);
              } else {
                endUnauthorized(failure);
              }
            });
  }

  /** Notifies a client that asked for change notices, if it knows other grants than these. */
  synchronized void reportGrants(Permissions grants) {
    Optional<String> current = grantsTag.map(any -> grants.tag());
    if (!current.equals(grantsTag)) {
      grantsTag = current;
      addUnlessEnding(Frame.grants(current.orElseThrow()));
      schedule();
    }
  }

  /** Suppresses the expiry notice, for a token that was already about to expire at the start. */
  void expectExpiry() {
    expiryNoticeSent = true;
  }

  // ---- ending ----

  /** Stops sending log data. The caller must then call {@link #end}. */
  synchronized void halt() {
    if (mode != Mode.ENDING && mode != Mode.ENDED) {
      queue.clear();
      mode = Mode.HALTED;
    }
  }

  /**
   * Sends the final frames and ends the stream. Queued frames are dropped; the client resumes from
   * the last position it received.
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

  /** Fails closed: a stream that needs shares also ends if they cannot be checked. */
  private void endUnauthorized(Throwable failure) {
    end(
        List.of(
            ShareCache.isDenial(failure)
                ? Frame.problem(Problems.of(failure))
                : Frame.reconnect("unavailable")));
  }

  /** Aborts the connection, or the HTTP/2 stream. */
  void cut() {
    out.abort();
  }

  /** Releases buffers after either side has ended the connection. */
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

  /** Writes the next chunk if the previous one was consumed. Runs on the event loop. */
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
      live = liveAfter;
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
      writeIfAuthorized(taken, live);
    }
  }

  /**
   * Only events need a check, so idle streams cause none. The chunk counts as in flight meanwhile.
   */
  private void writeIfAuthorized(List<Frame> frames, long live) {
    if (access.isConfirmed() || frames.stream().allMatch(frame -> frame.position() == 0)) {
      write(frames, live);
      return;
    }
    CompletableFuture<Void> check = access.confirm();
    var _ =
        check.whenCompleteAsync(
            (allowed, failure) -> {
              if (failure != null) {
                endUnauthorized(failure);
              }
              if (isEnding()) {
                consumed();
              } else {
                write(frames, live);
              }
            },
            check.isDone() ? Runnable::run : loop);
  }

  private void write(List<Frame> frames, long live) {
    HttpData data = FrameQueue.joined(frames);
    if (!out.tryWrite(data)) {
      // The response is closed; its completion callback cleans up.
      return;
    }
    CompletableFuture<Void> _ =
        out.whenConsumed()
            .handle((consumed, failure) -> {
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
