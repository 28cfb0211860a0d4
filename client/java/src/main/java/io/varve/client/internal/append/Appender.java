package io.varve.client.internal.append;

import com.google.protobuf.ByteString;
import io.grpc.Deadline;
import io.varve.client.ClientClosedException;
import io.varve.client.InternalException;
import io.varve.client.OverloadedException;
import io.varve.client.UnavailableException;
import io.varve.client.internal.retry.Backoff;
import io.varve.client.internal.transport.Address;
import io.varve.client.internal.transport.Alarm;
import io.varve.client.internal.transport.ClientSettings;
import io.varve.client.internal.transport.Completions;
import io.varve.client.internal.transport.Failure;
import io.varve.client.internal.transport.LeaderSearch;
import io.varve.client.internal.transport.LogState;
import io.varve.client.internal.transport.Network;
import io.varve.client.internal.transport.Nodes;
import io.varve.client.internal.transport.Route;
import io.varve.client.internal.transport.TaskThread;
import io.varve.client.internal.transport.TaskThread.Timer;
import io.varve.proto.v1.AppendStreamResponse;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Pipelines appends over one stream to the leader and resolves the outcome of each.
 *
 * <p>All state is confined to the append thread, which also does the stream's I/O, so there are no
 * locks. {@link AppendIntake} passes appends to that thread, {@link AppendQueues} orders them,
 * {@link AppendRetry} decides on retries, and {@link AppendResults} completes the futures. No newer
 * append is sent while a retry is pending.
 *
 * <p>An append sent without a definite response is {@code maybeCommitted} until a later attempt is
 * answered. It never fails as "not appended".
 *
 * <table>
 *   <caption>States</caption>
 *   <tr><th>state</th><th>meaning</th><th>event: next state</th></tr>
 *   <tr><td>IDLE</td><td>no stream is needed</td><td>an append: SEARCHING</td></tr>
 *   <tr><td>SEARCHING</td><td>discovering the leader</td> <td>found: OPENING; not found:
 *       WAITING</td></tr>
 *   <tr><td>OPENING</td><td>opening the stream</td> <td>ready: OPEN; failure or timeout:
 *       WAITING</td></tr>
 *   <tr><td>OPEN</td><td>sending appends</td> <td>stream ends: WAITING; leader changes: OPENING;
 *       unused: IDLE</td></tr>
 *   <tr><td>WAITING</td><td>backing off</td><td>backoff ends: IDLE</td></tr>
 *   <tr><td>CLOSED</td><td>the client is closed</td><td></td></tr>
 * </table>
 */
public final class Appender implements AppendStream.Owner {

  private static final Logger LOG = LoggerFactory.getLogger(Appender.class);

  /** The limit on bytes in flight; a single append may exceed it. */
  private static final long MAX_SENT_BYTES = 16 << 20;

  /** The limit on queued bytes; a single append may exceed it. */
  private static final long MAX_QUEUED_BYTES = 64 << 20;

  /** After this long without a response, the other nodes are asked for the leader. */
  private static final long SILENCE_NANOS = TimeUnit.MILLISECONDS.toNanos(1500);

  /** The interval at which that query is repeated. */
  private static final long SILENCE_RECHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /** A response this late marks the node as failed. */
  private static final long OVERDUE_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** How long close waits for caller code that blocks the append thread. */
  private static final long MAX_CLOSE_SECONDS = 2;

  private enum State {
    IDLE,
    SEARCHING,
    OPENING,
    OPEN,
    WAITING,
    CLOSED
  }

  private final Route route;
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
  private final AppendQueues queues;
  private final AppendResults results;
  private final AppendChannel channel;
  private final Alarm alarm;
  private final LeaderWatch watch;
  private final List<CompletableFuture<Void>> connecting = new ArrayList<>();
  private final Backoff backoff;
  private final CallSharing sharing;
  private final AttemptTimeouts timeouts;
  private State state = State.IDLE;
  private @Nullable AppendStream stream;
  private byte @Nullable [] encodedLog;
  private ByteString encodedIdentity = ByteString.EMPTY;

  /** The cluster of the current search or stream. */
  private Nodes nodes;

  /** Whether sending is paused until nothing is in flight, before a retry or node change. */
  private boolean draining;

  /** The minimum for the next backoff, as requested by a node. */
  private long minPauseNanos;

  /** Why the last stream ended or failed to open; null while one is open. */
  private @Nullable Failure connectFailure;

  /** Why the stream will end once it has drained. */
  private @Nullable Failure endReason;

  /** The leader to switch to once the stream has drained. */
  private @Nullable Address moveTo;

  /** The leader to connect to next, without a search. */
  private @Nullable Address nextLeader;

  private boolean needsHead;
  private boolean used;
  private long lastAnswerNanos;
  private @Nullable Timer pause;
  private @Nullable Timer openTimer;

  public Appender(
      Route route,
      LogState log,
      Network network,
      AppendConnections connections,
      Completions completions,
      ClientSettings settings) {
    this.route = route;
    this.nodes = route.clusters().get(0);
    this.log = log;
    this.network = network;
    this.clock = network.clock();
    this.completions = completions;
    this.thread = network.appendThread();
    this.queues = new AppendQueues(settings.appendWindow(), MAX_SENT_BYTES);
    OpenAppends open =
        new OpenAppends(
            settings.appendWindow() + settings.appendQueue(), MAX_SENT_BYTES + MAX_QUEUED_BYTES);
    this.intake = new AppendIntake(open, completions, thread, this::takeArrivals);
    this.results = new AppendResults(open, completions, log);
    this.channel = new AppendChannel(connections);
    this.alarm = new Alarm(thread, clock, this::checkDeadlines);
    this.maxAttempts = settings.retry().maxAttempts();
    this.backoff = new Backoff(settings.retry(), network::random);
    this.sharing = new CallSharing(log.name(), maxAttempts);
    this.timeouts = new AttemptTimeouts(clock.nanoTime());
    this.watch = new LeaderWatch(log, network, this::move);
    for (Nodes cluster : route.clusters()) {
      cluster.onLeader(() -> {
        // A closed client drops the task.
        boolean _ = thread.execute(this::leaderNamed);
      });
    }
  }

  // ---- any thread ----

  /** Submits an append and returns its future. */
  public AppendOp append(AppendOp op) {
    intake.add(op);
    return op;
  }

  /** Opens the stream ahead of the first append; tries again until the future is done. */
  public void connect(CompletableFuture<Void> connected) {
    boolean taken =
        thread.execute(() -> {
          connecting.add(connected);
          advance();
        });
    if (!taken) {
      completions.fail(connected, new ClientClosedException("the client is closed"));
    }
  }

  /**
   * Closes the stream if nothing was appended since the previous call, so that a client of many
   * logs holds streams only for active ones. Append thread only.
   */
  public void restIfIdle() {
    boolean idle =
        !used && queues.sent().isEmpty() && queues.waiting().isEmpty() && queues.again().isEmpty();
    used = false;
    if (idle && state == State.OPEN && stream != null && !draining && pause == null) {
      stream.abandon("idle");
      sharing.reset();
      stream = null;
      channel.release();
      state = State.IDLE;
    }
  }

  /** As {@link #close}, without waiting for the append thread. */
  public void closeSoon() {
    closing = true;
    boolean _ = thread.execute(this::shutDown);
  }

  /** Fails every append that has no answer yet, and every later one. */
  public void close() {
    closing = true;
    CountDownLatch closed = new CountDownLatch(1);
    boolean taken =
        thread.execute(() -> {
          shutDown();
          closed.countDown();
        });
    // On the append thread itself, the task can only run after this call has returned.
    if (taken && !thread.isCurrent()) {
      try {
        if (!closed.await(MAX_CLOSE_SECONDS, TimeUnit.SECONDS)) {
          LOG.warn("the append thread is busy, perhaps in a caller's code; closing anyway");
        }
      } catch (InterruptedException interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  // ---- append thread: intake and sending ----

  private void takeArrivals() {
    AppendOp op;
    while ((op = intake.poll()) != null) {
      if (closing) {
        results.fail(op, new ClientClosedException("the client is closed"));
      } else {
        used = true;
        queues.waiting().add(op);
        alarm.ringBy(op.deadlineNanos);
      }
    }
    advance();
  }

  /** Takes the next step for the current state. */
  private void advance() {
    switch (state) {
      case IDLE -> {
        connecting.removeIf(CompletableFuture::isDone);
        if (!queues.waiting().isEmpty() || !connecting.isEmpty()) {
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
    if (to == null || queues.waiting().isEmpty()) {
      return;
    }
    if (log.knownHead() == LogState.UNKNOWN || needsHead) {
      // Append ids need a recent head. Ours was reset or is outside the deduplication window.
      if (queues.sent().isEmpty()) {
        needsHead = false;
        stream = null;
        to.abandon("asking for the head");
        search();
      }
      return;
    }
    long now = clock.nanoTime();
    if (to.isShared() && !sharing.allows(queues, now)) {
      // Reopen with a call of its own.
      moveTo = to.address();
      draining = true;
      afterDrain();
      return;
    }
    byte[] logOfAll = encodedLog();
    AppendOp op;
    while ((op = queues.next()) != null) {
      if (!results.stillWanted(op, now, connectFailure)) {
        continue;
      }
      op.nameIfNeeded(uuids, log.knownHead());
      int millis = timeouts.begin(op, now);
      op.sends++;
      op.attempts++;
      if (queues.sent().isEmpty()) {
        lastAnswerNanos = now;
        alarm.ringBy(now + SILENCE_NANOS);
      }
      queues.sent(op);
      to.send(logOfAll, op, millis);
    }
    to.call().flush();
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
    AppendOp op = Objects.requireNonNull(queues.pollSent());
    lastAnswerNanos = clock.nanoTime();
    try {
      settle(op, response);
    } catch (RuntimeException fault) {
      // The caller's future must complete whatever went wrong.
      LOG.error("could not process an append response", fault);
      results.fail(op, op.outcomeUnknown("invalid response from the node: " + fault, fault));
    }
    if (draining) {
      if (queues.sent().isEmpty()) {
        afterDrain();
      }
    } else if (!queues.waiting().isEmpty()) {
      // Defer sending: the other responses of this batch will free more of the window.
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
      case ERROR -> refused(op, op.restate(response.getError()), response.getOtherErrorsList());
      case OUTCOME_NOT_SET ->
          results.fail(
              op,
              op.outcomeUnknown("the node's response has an outcome unknown to this client", null));
    }
  }

  private void refused(AppendOp op, Error error, List<Error> others) {
    Failure reported = Failure.of(error, others);
    Failure failure = route.afterFailure(nodes, reported);
    boolean moved = failure.retriable() && !reported.retriable();
    boolean sealed =
        reported.exception() instanceof OverloadedException && error.getField().equals("log");
    boolean streamIsEnding =
        endReason != null && reported.exception() instanceof UnavailableException;
    if ((moved || sealed || streamIsEnding) && !op.maybeCommitted) {
      // The node appended nothing, so even an append without an id can be sent again.
      op.sends = 0;
    }
    if (moved) {
      // The log has left this cluster.
      endReason = failure;
      draining = true;
    }
    op.lastFailure = failure;
    boolean unknown = error.getCode() == ErrorCode.ERROR_CODE_OUTCOME_UNKNOWN;
    // An internal error also leaves the outcome unknown.
    op.maybeCommitted |= unknown || error.getCode() == ErrorCode.ERROR_CODE_INTERNAL;
    if (unknown) {
      // The node answers the appends it has dispatched, rejects later ones, and ends the stream.
      endReason = failure;
      draining = true;
    }
    switch (AppendRetry.refused(op, failure, queues.isBehindOneOfItsBuffer(op), maxAttempts)) {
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
    queues.again().add(op);
    draining = true;
    minPauseNanos = Math.max(minPauseNanos, retryAfterNanos);
  }

  /** Once nothing is in flight, starts the pending retries or switches nodes. */
  private void afterDrain() {
    if (!queues.sent().isEmpty() || pause != null) {
      return;
    }
    AppendStream from = stream;
    Failure end = endReason;
    if (end != null && from != null) {
      from.abandon("the node is ending the stream");
      streamEnded(end);
      return;
    }
    Address to = moveTo;
    if (to != null && from != null) {
      queues.requeue();
      draining = false;
      from.abandon("moving to " + to);
      open(to, true);
      return;
    }
    if (queues.again().isEmpty()) {
      draining = false;
      send();
      return;
    }
    queues.requeue();
    // The stream stays open during the backoff; if it ends, reconnecting takes over.
    pause = thread.schedule(this::resume, backoff.nextNanos(minPauseNanos));
    minPauseNanos = 0;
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
      // Skip the search: the old leader may still claim leadership and respond first.
      nextLeader = null;
      open(known, true);
      return;
    }
    state = State.SEARCHING;
    route
        .known()
        .ifPresentOrElse(
            this::searchIn,
            () ->
                route.choose(
                    cluster -> whileSearching(() -> searchIn(cluster)),
                    failure -> whileSearching(() -> attemptFailed(failure))));
  }

  private void searchIn(Nodes cluster) {
    nodes = cluster;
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
            whileSearching(() -> attemptFailed(route.afterFailure(cluster, failure)));
          }
        });
  }

  private void whileSearching(Runnable task) {
    // A closed client drops the task.
    boolean _ =
        thread.execute(() -> {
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
    boolean shared = leads && sharing.allows(queues, clock.nanoTime());
    AppendCall call = channel.to(nodes, address).call(shared, nodes, network);
    AppendStream opened = new AppendStream(call, leads, shared, this);
    stream = opened;
    opened.start();
    cancel(openTimer);
    openTimer =
        thread.schedule(
            () -> {
              if (stream == opened && state == State.OPENING) {
                opened.abandon("timed out opening the stream");
                streamEnded(Failure.local(address + " did not accept the append stream in time"));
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

      draining = false;
      connected();
      send();
    }
  }

  @Override
  public void ended(AppendStream ended, Failure failure) {
    if (stream == ended) {
      streamEnded(route.afterFailure(nodes, failure));
    }
  }

  /** Handles the end of the stream. Unanswered appends may or may not have committed. */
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
        !ended.call().answeredAny()
            && !failure.retriable()
            && !(failure.exception() instanceof InternalException);
    AppendOp op;
    while ((op = queues.pollSent()) != null) {
      if (!op.open) {
        continue;
      }
      op.lastFailure = failure;
      if (turnedDown && !op.maybeCommitted) {
        // The node refused the whole call, for example as an unknown method, and read no append.
        results.fail(op, failure.exception());
        continue;
      }
      op.maybeCommitted |= !ended.call().endedNormally();
      if (!op.maybeCommitted) {
        op.sends = 0;
      }
      if (AppendRetry.unanswered(op, maxAttempts) == AppendRetry.Next.SEND_AGAIN) {
        queues.again().add(op);
      } else {
        results.fail(op, AppendRetry.givenUp(op, failure.exception()));
      }
    }
    queues.requeue();
    if (state == State.OPEN) {
      timeouts.extendTo(queues.waiting(), clock.nanoTime());
    }
    attemptFailed(failure);
  }

  /** Backs off after a stream ends or fails to open, then reconnects if needed. */
  private void attemptFailed(Failure failure) {
    boolean opening = state == State.SEARCHING || state == State.OPENING;
    state = State.WAITING;
    connectFailure = failure;
    moveTo = null;
    if (opening) {
      // This counts as an attempt of every waiting append, although nothing was sent.
      queues
          .waiting()
          .removeIf(op -> {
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
    long min = Math.max(minPauseNanos, failure.retryAfter().toNanos());
    minPauseNanos = 0;
    pause = thread.schedule(this::resume, backoff.nextNanos(min));
  }

  private static void cancel(@Nullable Timer task) {
    if (task != null) {
      task.cancel();
    }
  }

  // ---- leader changes ----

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
      // Do not wait for responses: the node is stopped or partitioned.
      from.abandon("no response, and " + to + " is the leader");
      nextLeader = to;
      streamEnded(
          Failure.local(from.address() + " is not responding, and " + to + " is the leader"));
      return;
    }
    moveTo = to;
    draining = true;
    afterDrain();
  }

  private long silentSince(long now) {
    return queues.sent().isEmpty() ? 0 : now - lastAnswerNanos;
  }

  // ---- deadlines ----

  /** Fails appends whose deadline has passed, and checks a stream that has not answered. */
  private void checkDeadlines() {
    long now = clock.nanoTime();
    long never = now + TimeUnit.DAYS.toNanos(1);
    long wake = endExpired(queues.waiting(), now, never);
    queues.waiting().removeIf(op -> !op.open);
    wake = earlier(wake, endExpired(queues.again(), now, never));
    queues.sent().forEach(op -> op.maybeCommitted |= op.deadlineNanos - now <= 0);
    wake = earlier(wake, endExpired(queues.sent(), now, never));
    AppendStream on = stream;
    if (!queues.sent().isEmpty() && on != null) {
      wake = earlier(wake, checkSilence(on, now, never));
    }
    if (wake != never) {
      alarm.ringBy(wake);
    }
  }

  /** Fails expired appends and returns the earliest remaining deadline. */
  private long endExpired(Iterable<AppendOp> ops, long now, long never) {
    long wake = never;
    for (AppendOp op : ops) {
      boolean isUnanswered = stream != null && op.maybeCommitted && op.deadlineNanos - now <= 0;
      results.failIfExpired(
          op,
          now,
          isUnanswered ? Failure.local(stream.address() + " does not respond") : connectFailure);
      if (op.open) {
        wake = earlier(wake, op.deadlineNanos);
      }
    }
    return wake;
  }

  /** Checks whether a silent node has failed or lost leadership; returns the next check time. */
  private long checkSilence(AppendStream on, long now, long never) {
    if (isOverdue(now)) {
      on.abandon("responses are overdue");
      streamEnded(Failure.local(on.address() + " did not respond to appends in time"));
      return never;
    }

    long silent = silentSince(now);
    if (silent >= SILENCE_NANOS) {
      watch.search(on);
      return now + SILENCE_RECHECK_NANOS;
    }
    return now + SILENCE_NANOS - silent;
  }

  /**
   * Whether to give up the stream. That fails the appends that cannot be resent, so the node must
   * first have been silent for as long as they can wait.
   */
  private boolean isOverdue(long now) {
    if (now - queues.sent().element().answerDueNanos < OVERDUE_NANOS) {
      return false;
    }
    long silent = silentSince(now);
    return queues.sent().stream()
        .filter(op -> !op.isDone())
        .filter(op -> AppendRetry.unanswered(op, maxAttempts) == AppendRetry.Next.GIVE_UP)
        .allMatch(op -> silent >= op.deadlineNanos - op.sentNanos);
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
    while ((op = queues.pollSent()) != null) {
      op.maybeCommitted = true;
      results.fail(op, AppendRetry.givenUp(op, new ClientClosedException("the client was closed")));
    }
    queues.requeue();
    while ((op = queues.waiting().poll()) != null) {
      results.fail(op, AppendRetry.givenUp(op, new ClientClosedException("the client was closed")));
    }
    takeArrivals();
  }
}
