package io.varve.client.internal.append;

import com.google.protobuf.ByteString;
import io.grpc.Deadline;
import io.varve.client.ClientClosedException;
import io.varve.client.InternalException;
import io.varve.client.internal.transport.Address;
import io.varve.client.internal.transport.Alarm;
import io.varve.client.internal.transport.ClientSettings;
import io.varve.client.internal.transport.Completions;
import io.varve.client.internal.transport.Failure;
import io.varve.client.internal.transport.LeaderSearch;
import io.varve.client.internal.transport.LogState;
import io.varve.client.internal.transport.Network;
import io.varve.client.internal.transport.Nodes;
import io.varve.client.internal.transport.TaskThread;
import io.varve.client.internal.transport.TaskThread.Timer;
import io.varve.client.retry.Backoff;
import io.varve.proto.v1.AppendStreamResponse;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorCode;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends appends over one stream to the leader and finds an answer for each.
 *
 * <p>All state belongs to the append thread, which also carries the stream, so there are no locks.
 * {@link AppendIntake} brings the appends to that thread, {@link AppendLine} keeps them in order,
 * {@link AppendRetry} decides whether one is sent again, and {@link AppendResults} answers the
 * callers. While an append must be sent again, nothing newer is sent.
 *
 * <p>An append that was sent and has no certain answer is {@code maybeLanded} until a later attempt
 * is answered. It never fails as "not appended".
 *
 * <table>
 * <caption>States</caption>
 * <tr><th>state</th><th>meaning</th><th>event: next state</th></tr>
 * <tr><td>IDLE</td><td>no stream, and no need for one</td><td>an append: SEARCHING</td></tr>
 * <tr><td>SEARCHING</td><td>the nodes are asked who leads</td>
 *     <td>one is found: OPENING; none: WAITING</td></tr>
 * <tr><td>OPENING</td><td>the stream is being opened</td>
 *     <td>it is ready: OPEN; it fails or takes too long: WAITING</td></tr>
 * <tr><td>OPEN</td><td>appends are sent</td>
 *     <td>the stream ends: WAITING; another node leads: OPENING; it rests: IDLE</td></tr>
 * <tr><td>WAITING</td><td>a pause before the next attempt</td><td>its end: IDLE</td></tr>
 * <tr><td>CLOSED</td><td>the client is closed</td><td></td></tr>
 * </table>
 */
public final class Appender implements AppendStream.Owner {

  private static final Logger LOG = LoggerFactory.getLogger(Appender.class);

  /** Bytes sent and not answered; a single larger append goes alone. */
  private static final long MAX_SENT_BYTES = 16 << 20;

  /** Bytes waiting to be sent; a single larger append may wait alone. */
  private static final long MAX_QUEUED_BYTES = 64 << 20;

  /** A stream that answers nothing for this long makes the client ask the others who leads. */
  private static final long SILENCE_NANOS = TimeUnit.MILLISECONDS.toNanos(1500);

  /** How soon it asks them again. */
  private static final long SILENCE_RECHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /** An answer this much overdue means that the node is broken. */
  private static final long OVERDUE_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** How much of an append's deadline is left for the node's own answer to arrive in. */
  private static final long MAX_MARGIN_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /** How long closing waits for callers' code that holds up the append thread. */
  private static final long MAX_CLOSE_SECONDS = 2;

  private enum State {
    IDLE,
    SEARCHING,
    OPENING,
    OPEN,
    WAITING,
    CLOSED
  }

  private final Nodes nodes;
  private final LogState log;
  private final Network network;
  private final Deadline.Ticker clock;
  private final Completions completions;
  private final TaskThread thread;
  private final int maxAttempts;

  // Any thread.
  private final AppendIntake intake;
  private volatile boolean closing;

  // The append thread only.
  private final UuidSource uuids = new UuidSource();
  private final AppendLine line;
  private final AppendResults results;
  private final AppendChannel channel;
  private final Alarm alarm;
  private final LeaderWatch watch;
  private final List<CompletableFuture<Void>> connecting = new ArrayList<>();
  private final Backoff backoff;
  private State state = State.IDLE;
  private @Nullable AppendStream stream;
  private byte @Nullable [] encodedLog;
  private ByteString encodedIdentity = ByteString.EMPTY;

  /**
   * Whether sending waits until all that was sent is answered: before a retry, or a change of node.
   */
  private boolean draining;

  /** How long the next pause lasts at least, as a node has asked for. */
  private long leastPauseNanos;

  /** Why there is no stream now, if one was sought. */
  private @Nullable Failure connectFailure;

  /** The node ends the stream once everything sent is answered, for this reason. */
  private @Nullable Failure endReason;

  /** The leader to turn to once everything sent is answered. */
  private @Nullable Address moveTo;

  /** The leader to turn to without a search. */
  private @Nullable Address nextLeader;

  private boolean needsHead;
  private boolean used;
  private long lastAnswerNanos;
  private @Nullable Timer pause;
  private @Nullable Timer openTimer;

  public Appender(
      Nodes nodes,
      LogState log,
      Network network,
      AppendConnections connections,
      Completions completions,
      ClientSettings settings) {
    this.nodes = nodes;
    this.log = log;
    this.network = network;
    this.clock = network.clock();
    this.completions = completions;
    this.thread = network.appendThread();
    this.line = new AppendLine(settings.appendWindow(), MAX_SENT_BYTES);
    OpenAppends open =
        new OpenAppends(
            settings.appendWindow() + settings.appendQueue(), MAX_SENT_BYTES + MAX_QUEUED_BYTES);
    this.intake = new AppendIntake(open, completions, thread, this::takeArrivals);
    this.results = new AppendResults(open, completions, log);
    this.channel = new AppendChannel(connections);
    this.alarm = new Alarm(thread, clock, this::checkDeadlines);
    this.maxAttempts = settings.retry().maxAttempts();
    this.backoff = new Backoff(settings.retry(), network::random);
    this.watch = new LeaderWatch(nodes, log, network, this::move);
    nodes.onLeader(
        () -> {
          // A closed client drops the task.
          boolean unused = thread.execute(this::leaderNamed);
        });
  }

  // ---- any thread ----

  /** Takes an append in. Returns its future. */
  public AppendOp append(AppendOp op) {
    intake.add(op);
    return op;
  }

  /** Opens the stream ahead of the first append; tries again until the future is done. */
  public void connect(CompletableFuture<Void> connected) {
    boolean taken =
        thread.execute(
            () -> {
              connecting.add(connected);
              advance();
            });
    if (!taken) {
      completions.fail(connected, new ClientClosedException("the client is closed"));
    }
  }

  /**
   * Ends the stream if nothing was appended since the call before, so that a client of many logs
   * holds streams only for those in use. For the append thread.
   */
  public void restIfIdle() {
    boolean idle =
        !used && line.sent().isEmpty() && line.waiting().isEmpty() && line.again().isEmpty();
    used = false;
    if (idle && state == State.OPEN && stream != null && !draining && pause == null) {
      stream.abandon("idle");
      stream = null;
      channel.release();
      state = State.IDLE;
    }
  }

  /** As {@link #close}, without waiting for the append thread. */
  public void closeSoon() {
    closing = true;
    boolean unused = thread.execute(this::shutDown);
  }

  /** Fails every append that has no answer yet, and every later one. */
  public void close() {
    closing = true;
    CountDownLatch closed = new CountDownLatch(1);
    boolean taken =
        thread.execute(
            () -> {
              shutDown();
              closed.countDown();
            });
    // On the append thread itself, the task can only run after this call has returned.
    if (taken && !thread.isCurrent()) {
      try {
        if (!closed.await(MAX_CLOSE_SECONDS, TimeUnit.SECONDS)) {
          LOG.warn("the append thread is busy, perhaps in a caller's code; closing goes on");
        }
      } catch (InterruptedException interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  // ---- the append thread: taking in and sending ----

  private void takeArrivals() {
    AppendOp op;
    while ((op = intake.poll()) != null) {
      if (closing) {
        results.fail(op, new ClientClosedException("the client is closed"));
      } else {
        used = true;
        line.waiting().add(op);
        alarm.ringBy(op.deadlineNanos);
      }
    }
    advance();
  }

  /** Does whatever can be done now. */
  private void advance() {
    switch (state) {
      case IDLE -> {
        connecting.removeIf(CompletableFuture::isDone);
        if (!line.waiting().isEmpty() || !connecting.isEmpty()) {
          search();
        }
      }
      case OPEN -> {
        connected();
        if (draining) {
          afterDrain();
        } else {
          send();
        }
      }
      case CLOSED -> {
        for (CompletableFuture<Void> waiting : connecting) {
          completions.fail(waiting, new ClientClosedException("the client was closed"));
        }
        connecting.clear();
      }
      case SEARCHING, OPENING, WAITING -> {}
    }
  }

  private void connected() {
    for (CompletableFuture<Void> waiting : connecting) {
      completions.complete(waiting, null);
    }
    connecting.clear();
  }

  private void send() {
    AppendStream to = stream;
    if (to == null || line.waiting().isEmpty()) {
      return;
    }
    if (log.knownHead() == LogState.UNKNOWN || needsHead) {
      // The identity was forgotten, or our head is older than the window: ask before naming
      // appends.
      if (line.sent().isEmpty()) {
        needsHead = false;
        stream = null;
        to.abandon("asking for the head");
        search();
      }
      return;
    }
    long now = clock.nanoTime();
    byte[] logOfAll = encodedLog();
    AppendOp op;
    while ((op = line.next()) != null) {
      if (!results.stillWanted(op, now, connectFailure)) {
        continue;
      }
      op.nameIfNeeded(uuids, log.knownHead());
      long remaining = op.deadlineNanos - now;
      // The node gives up a little before the caller does, so that its answer (which may be a
      // certain one) comes first.
      long node = remaining - Math.min(MAX_MARGIN_NANOS, remaining / 10);
      int millis =
          (int) Math.min(Math.max(1, TimeUnit.NANOSECONDS.toMillis(node)), Integer.MAX_VALUE);
      op.answerDueNanos = now + remaining;
      op.sends++;
      op.attempts++;
      if (line.sent().isEmpty()) {
        lastAnswerNanos = now;
        alarm.ringBy(now + SILENCE_NANOS);
      }
      line.sent(op);
      to.send(logOfAll, op, millis);
    }
    to.flush();
    watch.askIfDue(to, now);
  }

  private byte[] encodedLog() {
    ByteString identity = log.identity();
    byte[] encoded = encodedLog;
    if (encoded == null || !identity.equals(encodedIdentity)) {
      encoded = AppendFrame.encodeLog(log.name(), identity);
      encodedIdentity = identity;
      encodedLog = encoded;
    }
    return encoded;
  }

  // ---- answers ----

  @Override
  public void answered(AppendStreamResponse response) {
    AppendOp op = line.pollSent();
    if (op == null) {
      AppendStream from = stream;
      if (from != null) {
        from.abandon("an answer without a request");
        streamEnded(Failure.local("the node answered what was not asked"));
      }
      return;
    }
    lastAnswerNanos = clock.nanoTime();
    try {
      settle(op, response);
    } catch (RuntimeException fault) {
      // Whatever it is, the caller must not wait for ever.
      LOG.error("a node's answer makes no sense", fault);
      results.fail(op, op.outcomeUnknown("the node's answer makes no sense: " + fault, fault));
    }
    if (draining) {
      if (line.sent().isEmpty()) {
        afterDrain();
      }
    } else if (!line.waiting().isEmpty()) {
      // Not at once: the answers that came with this one make room too.
      intake.wake();
    }
  }

  private void settle(AppendOp op, AppendStreamResponse response) {
    switch (response.getOutcomeCase()) {
      case APPENDED, CONFLICT -> {
        if (results.complete(op, response)) {
          backoff.reset();
        }
      }
      case ERROR -> refused(op, response.getError());
      case OUTCOME_NOT_SET ->
          results.fail(op, op.outcomeUnknown("the node gave no outcome this client knows", null));
    }
  }

  private void refused(AppendOp op, Error error) {
    Failure failure = Failure.of(error);
    op.lastFailure = failure;
    boolean unknown = error.getCode() == ErrorCode.ERROR_CODE_OUTCOME_UNKNOWN;
    // A fault of the node's own says nothing certain about the append either.
    op.maybeLanded |= unknown || error.getCode() == ErrorCode.ERROR_CODE_INTERNAL;
    if (unknown) {
      // The node ends the stream now, after it has turned away everything behind this append.
      endReason = failure;
      draining = true;
    }
    switch (AppendRetry.refused(op, failure, line.isBehindOneOfItsBuffer(op), maxAttempts)) {
      case SEND_AGAIN -> sendAgain(op, failure.retryAfter().toNanos());
      case SEND_AGAIN_RENAMED -> {
        op.unname();
        op.sends = 0;
        needsHead = true;
        sendAgain(op, 0);
      }
      case GIVE_UP -> {
        backoff.reset();
        results.fail(op, AppendRetry.givenUp(op, failure.exception()));
      }
    }
  }

  private void sendAgain(AppendOp op, long retryAfterNanos) {
    line.again().add(op);
    draining = true;
    leastPauseNanos = Math.max(leastPauseNanos, retryAfterNanos);
  }

  /** Everything sent is answered: turn to what must be sent again, or to another node. */
  private void afterDrain() {
    if (!line.sent().isEmpty() || pause != null) {
      return;
    }
    AppendStream from = stream;
    Failure end = endReason;
    if (end != null && from != null) {
      from.abandon("the node ends it");
      streamEnded(end);
      return;
    }
    Address to = moveTo;
    if (to != null && from != null) {
      line.requeue();
      draining = false;
      from.abandon("moving to " + to);
      open(to, true);
      return;
    }
    if (line.again().isEmpty()) {
      draining = false;
      send();
      return;
    }
    line.requeue();
    // The stream stays open meanwhile; if it ends, that is dealt with first.
    pause = thread.schedule(this::resume, backoff.nextNanos(leastPauseNanos));
    leastPauseNanos = 0;
  }

  private void resume() {
    pause = null;
    if (state == State.WAITING) {
      state = State.IDLE;
    }
    draining = moveTo != null;
    advance();
  }

  // ---- streams ----

  private void search() {
    Address known = nextLeader;
    if (known != null) {
      // Found already. (Its predecessor may still take itself for the leader, and answer first.)
      nextLeader = null;
      open(known, true);
      return;
    }
    state = State.SEARCHING;
    LeaderSearch.start(
        nodes,
        log,
        network,
        null,
        new LeaderSearch.Callback() {
          @Override
          public void found(Address address, boolean leads) {
            whileSearching(() -> open(address, leads));
          }

          @Override
          public void none(Failure failure) {
            whileSearching(() -> attemptFailed(failure));
          }
        });
  }

  private void whileSearching(Runnable task) {
    // A closed client drops the task.
    boolean unused =
        thread.execute(
            () -> {
              if (state == State.SEARCHING) {
                task.run();
              }
            });
  }

  private void open(Address address, boolean leads) {
    if (leads) {
      nodes.leader(address);
    }
    moveTo = null;
    state = State.OPENING;
    AppendStream opened =
        new AppendStream(address, leads, channel.to(address), thread, nodes, this);
    stream = opened;
    opened.start();
    cancel(openTimer);
    openTimer =
        thread.schedule(
            () -> {
              if (stream == opened && state == State.OPENING) {
                opened.abandon("not open in time");
                streamEnded(Failure.local(address + " accepts no stream in time"));
              }
            },
            network.connectTimeout().toNanos());
  }

  @Override
  public void opened(AppendStream ready) {
    if (stream == ready && state == State.OPENING) {
      LOG.debug("appending to {} ({})", ready.address(), ready.leads() ? "the leader" : "forwards");
      cancel(openTimer);
      state = State.OPEN;
      connectFailure = null;
      watch.opened();
      draining = false;
      connected();
      send();
    }
  }

  @Override
  public void ended(AppendStream ended, Failure failure) {
    if (stream == ended) {
      streamEnded(failure);
    }
  }

  /** The stream is gone: whatever it had not answered may or may not have landed. */
  private void streamEnded(Failure failure) {
    AppendStream ended = stream;
    if (ended == null) {
      return;
    }
    stream = null;
    endReason = null;
    LOG.debug("append stream to {} ended: {}", ended.address(), failure.exception().getMessage());
    if (!failure.fromServer()) {
      channel.failed();
      nodes.failed(ended.address());
    }
    boolean turnedDown =
        !ended.answeredAny()
            && !failure.retriable()
            && !(failure.exception() instanceof InternalException);
    AppendOp op;
    while ((op = line.pollSent()) != null) {
      if (!op.open) {
        continue;
      }
      op.lastFailure = failure;
      if (turnedDown && !op.maybeLanded) {
        // The node refused the whole call, for example as an unknown method, and read no append.
        results.fail(op, failure.exception());
        continue;
      }
      op.maybeLanded = true;
      if (AppendRetry.unanswered(op, maxAttempts) == AppendRetry.Next.SEND_AGAIN) {
        line.again().add(op);
      } else {
        results.fail(op, AppendRetry.givenUp(op, failure.exception()));
      }
    }
    line.requeue();
    attemptFailed(failure);
  }

  /** There is no stream now. Waits and tries again, as long as anybody wants it. */
  private void attemptFailed(Failure failure) {
    boolean opening = state == State.SEARCHING || state == State.OPENING;
    state = State.WAITING;
    connectFailure = failure;
    moveTo = null;
    if (opening) {
      // This counts as an attempt of every waiting append, although nothing was sent.
      line.waiting()
          .removeIf(
              op -> {
                op.lastFailure = failure;
                op.attempts++;
                if (AppendRetry.notSent(op, failure, maxAttempts) != AppendRetry.Next.GIVE_UP) {
                  return false;
                }
                results.fail(op, AppendRetry.givenUp(op, failure.exception()));
                return true;
              });
    }
    cancel(pause);
    long least = Math.max(leastPauseNanos, failure.retryAfter().toNanos());
    leastPauseNanos = 0;
    pause = thread.schedule(this::resume, backoff.nextNanos(least));
  }

  private static void cancel(@Nullable Timer task) {
    if (task != null) {
      task.cancel();
    }
  }

  // ---- another node leads ----

  private void leaderNamed() {
    AppendStream from = stream;
    if (state == State.OPEN && from != null) {
      watch.leaderNamed(from);
    }
  }

  private void move(AppendStream from, Address to) {
    if (stream != from || state != State.OPEN) {
      return;
    }
    LOG.debug("moving from {} to {}", from.address(), to);
    nodes.leader(to);
    if (silentSince(clock.nanoTime()) >= SILENCE_NANOS) {
      // It will not answer any more: a stopped process, a cut network.
      from.abandon("silent while " + to + " leads");
      nextLeader = to;
      streamEnded(Failure.local(from.address() + " is silent while " + to + " leads"));
      return;
    }
    moveTo = to;
    draining = true;
    afterDrain();
  }

  private long silentSince(long now) {
    return line.sent().isEmpty() ? 0 : now - lastAnswerNanos;
  }

  // ---- time ----

  /** Fails appends whose deadline has passed, and checks a stream that has not answered. */
  private void checkDeadlines() {
    long now = clock.nanoTime();
    long never = now + TimeUnit.DAYS.toNanos(1);
    long wake = endExpired(line.waiting(), now, never);
    line.waiting().removeIf(op -> !op.open);
    wake = earlier(wake, endExpired(line.again(), now, never));
    line.sent().forEach(op -> op.maybeLanded |= op.deadlineNanos - now <= 0);
    wake = earlier(wake, endExpired(line.sent(), now, never));
    AppendStream on = stream;
    if (!line.sent().isEmpty() && on != null) {
      wake = earlier(wake, checkSilence(on, now, never));
    }
    if (wake != never) {
      alarm.ringBy(wake);
    }
  }

  /** Ends those whose deadline has passed; returns the next deadline of the others. */
  private long endExpired(Iterable<AppendOp> ops, long now, long never) {
    long wake = never;
    for (AppendOp op : ops) {
      results.failIfExpired(op, now, connectFailure);
      if (op.open) {
        wake = earlier(wake, op.deadlineNanos);
      }
    }
    return wake;
  }

  /** A silent node may be broken, or no longer lead. Returns when to check again. */
  private long checkSilence(AppendStream on, long now, long never) {
    if (now - line.sent().element().answerDueNanos >= OVERDUE_NANOS) {
      on.abandon("answers are overdue");
      streamEnded(Failure.local(on.address() + " owes answers"));
      return never;
    }

    long silent = silentSince(now);
    if (silent >= SILENCE_NANOS) {
      watch.search(on);
      return now + SILENCE_RECHECK_NANOS;
    }
    return now + SILENCE_NANOS - silent;
  }

  private static long earlier(long a, long b) {
    return a - b <= 0 ? a : b;
  }

  // ---- closing ----

  private void shutDown() {
    if (state == State.CLOSED) {
      return;
    }
    state = State.CLOSED;
    cancel(pause);
    cancel(openTimer);
    alarm.cancel();
    if (stream != null) {
      stream.abandon("the client was closed");
      stream = null;
    }
    channel.release();
    AppendOp op;
    while ((op = line.pollSent()) != null) {
      op.maybeLanded = true;
      results.fail(op, AppendRetry.givenUp(op, new ClientClosedException("the client was closed")));
    }
    line.requeue();
    while ((op = line.waiting().poll()) != null) {
      results.fail(op, AppendRetry.givenUp(op, new ClientClosedException("the client was closed")));
    }
    takeArrivals();
  }
}
