package io.varve.node.pipeline;

import io.varve.metrics.Metrics;
import io.varve.node.membership.Replicator;
import io.varve.node.membership.Replicator.NotAppendedException;
import io.varve.node.pipeline.PipelineAnswer.Decided;
import io.varve.node.pipeline.PipelineAnswer.NotAppended;
import io.varve.node.pipeline.PipelineAnswer.Reason;
import io.varve.node.pipeline.PipelineAnswer.Unknown;
import io.varve.statemachine.AppendOutcome;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns queued appends into Raft entries, and answers them. A single driver calls {@link #turn}
 * whenever there is work; any thread may call {@link #submit}. An append is in one of these states:
 *
 * <ul>
 *   <li>Queued, until it enters an entry. Not appended if its deadline passes or this node is not
 *       the leader.
 *   <li>Deferred, while a worker validates it or an earlier append to its log. Then queued again.
 *   <li>Set aside after failing admission, until earlier entries are applied. Then rejected, or
 *       requeued if it is a retry.
 *   <li>In flight, until its entry is applied or fails. Unknown if its deadline passes and it is
 *       {@linkplain PendingAppend#isOverdue overdue}.
 *   <li>Decided, until it is answered, at most {@value #ANSWERS_PER_TURN} per turn.
 * </ul>
 */
final class Batcher {

  private static final Logger LOG = LoggerFactory.getLogger(Batcher.class);

  private static final NotAppended NOT_LEADER =
      new NotAppended(Reason.NOT_LEADER, "this node is not the leader");
  private static final Unknown TOO_LATE =
      new Unknown("the deadline passed after the append was handed to the cluster");

  /** How many appends are answered before checking whether the next entry can be proposed. */
  private static final int ANSWERS_PER_TURN = 256;

  private static final CompletableFuture<?> NO_ENTRY = CompletableFuture.completedFuture(null);

  private final Replicator replicator;
  private final PipelineOptions options;
  private final Runnable whenSettled;
  private final AppendQueue queue;
  private final AdmissionCheck admission;
  private final DeferredChecks deferred;
  private final PendingRejections rejections;
  private final EntryBuilder entries;
  private final PipelineMetrics metrics;
  private final ConcurrentLinkedQueue<InFlightEntry> settled = new ConcurrentLinkedQueue<>();

  // Confined to the thread that calls turn().
  private final ArrayDeque<InFlightEntry> inFlight = new ArrayDeque<>();
  private final ArrayDeque<InFlightEntry> toAnswer = new ArrayDeque<>();
  private CompletableFuture<?> newestEntry = NO_ENTRY;
  private int answeredOfFirst;
  private boolean commitUnannounced;
  private long lastSweepNanos;

  /** The size of {@link #inFlight}, published for metrics. */
  private volatile int inFlightShown;

  /**
   * Creates an idle batcher.
   *
   * @param whenSettled called on any thread when an entry or a check has completed
   */
  Batcher(
      Replicator replicator,
      AppendCheck check,
      DeferredChecks.Workers checkWorkers,
      PipelineOptions options,
      Metrics metrics,
      Runnable whenSettled) {
    this.replicator = replicator;
    this.options = options;
    this.whenSettled = whenSettled;
    this.metrics = new PipelineMetrics(metrics);
    this.queue = new AppendQueue(options.maxQueuedAppends(), options.maxQueuedBytes());
    LogQuotas quotas =
        new LogQuotas(
            log -> options.logQuota().with(replicator.quotaOf(log)),
            replicator::bytesOf,
            options.time());
    this.admission = new AdmissionCheck(replicator, quotas, check);
    this.deferred = new DeferredChecks(queue, admission, checkWorkers, options.time(), whenSettled);
    this.rejections = new PendingRejections(replicator, queue, admission, whenSettled);
    this.entries =
        new EntryBuilder(
            queue,
            admission,
            deferred,
            rejections,
            new ErasedRetries(replicator),
            options,
            this.metrics);
    this.lastSweepNanos = options.time().nanoTime();
    PipelineMetrics.holds(metrics, queue::size, queue::bytes, () -> inFlightShown);
  }

  // ---- any thread ----

  /**
   * Queues an append, or rejects it at once for lack of capacity. Never blocks.
   *
   * @return whether it was queued
   */
  boolean submit(PendingAppend append) {
    append.submittedAt(options.time().nanoTime());
    Optional<String> full = replicator.full();
    if (full.isPresent() && !append.isSystemRecords() && !admission.onlyReducesShares(append)) {
      giveBack(append, new NotAppended(Reason.STORAGE_FULL, full.get()));
      return false;
    }
    Optional<String> heldBack = replicator.holdsBack();
    if (heldBack.isPresent()) {
      giveBack(append, new NotAppended(Reason.HELD_BACK, heldBack.get()));
      return false;
    }
    if (queue.exceedsFairShare(append)) {
      giveBack(
          append,
          new NotAppended(
              Reason.OVERLOADED,
              "the log \"" + append.log() + "\" has used up its share of the append queue"));
      return false;
    }
    admission.onArrival(append);
    if (!queue.offer(append)) {
      giveBack(append, overloaded());
      return false;
    }
    return true;
  }

  /** Answers an append that has not been proposed. */
  void giveBack(PendingAppend append, PipelineAnswer answer) {
    if (append.answerQueued(answer)) {
      metrics.answered(answer, 0);
    }
  }

  int queued() {
    return queue.size();
  }

  // ---- the driving thread ----

  private void answer(PendingAppend append, PipelineAnswer answer, long nowNanos) {
    if (append.answerHandedOver(answer)) {
      metrics.answered(answer, nowNanos - append.submittedNanos());
    }
  }

  /** Runs one iteration of the pipeline. */
  void turn() {
    takeSettled();
    rejections.settle(this::giveBack, NOT_LEADER);
    deferred.requeueChecked();
    if ((!queue.isEmpty() || !deferred.isEmpty()) && !replicator.leads()) {
      giveBackQueued(NOT_LEADER);
    }
    handOverWhatHasQueued();
    rejections.waitFor(inFlight.isEmpty() ? NO_ENTRY : newestEntry);
    answerSome();
    if (commitUnannounced && inFlight.isEmpty() && queue.isEmpty() && toAnswer.isEmpty()) {
      commitUnannounced = false;
      replicator.announceCommit();
    }
    sweepIfDue();
  }

  /** Collects completed entries. Answers failed ones before any later append is proposed. */
  private void takeSettled() {
    InFlightEntry entry;
    while ((entry = settled.poll()) != null) {
      inFlight.remove(entry);
      inFlightShown = inFlight.size();
      Throwable failure = entry.failure();
      if (failure == null) {
        metrics.applied(options.time().nanoTime() - entry.handedOverNanos());
        commitUnannounced = true;
        toAnswer.add(entry);
      } else {
        // Drain before reporting the failure, so that the retries it triggers are not rejected too.
        List<PendingAppend> behind = new ArrayList<>();
        drain(behind::add);
        answerFailed(entry, failure);
        behind.forEach(append -> giveBack(append, NOT_LEADER));
      }
    }
  }

  private void answerFailed(InFlightEntry entry, Throwable failure) {
    metrics.failed();
    PipelineAnswer answer =
        failure instanceof NotAppendedException
            ? new NotAppended(Reason.NOT_LEADER, message(failure))
            : new Unknown(message(failure));
    LOG.debug("An entry of {} appends failed: {}", entry.appends().size(), answer);
    for (PendingAppend append : entry.appends()) {
      answer(append, answer, 0);
    }
  }

  /**
   * While an entry is in flight, the next must be at least as large. An entry costs as much as a
   * hundred appends, so small ones would take CPU from the callers that could fill the next.
   */
  private boolean mayHandOver() {
    InFlightEntry last = inFlight.peekLast();
    return last == null
        || (wakesOnArrival()
            && (queue.size() >= last.appends().size() || queue.bytes() >= last.bytes()));
  }

  private void handOverWhatHasQueued() {
    while (mayHandOver() && !queue.isEmpty()) {
      Optional<InFlightEntry> entry = entries.next(replicator.applyNanosPerAppend());
      if (entry.isEmpty()) {
        return;
      }
      handOver(entry.get());
    }
  }

  private void handOver(InFlightEntry entry) {
    inFlight.add(entry);
    inFlightShown = inFlight.size();
    metrics.handedOver(entry);
    CompletableFuture<List<AppendOutcome>> outcomes;
    try {
      outcomes = replicator.replicate(entry.command());
    } catch (RuntimeException e) {
      outcomes = CompletableFuture.failedFuture(e);
    }
    // Runs on the apply thread, so it only queues the result.
    newestEntry =
        outcomes.whenComplete((decided, failure) -> {
          entry.settle(decided, checked(entry, decided, failure));
          settled.add(entry);
          whenSettled.run();
        });
  }

  private static @Nullable Throwable checked(
      InFlightEntry entry, @Nullable List<AppendOutcome> decided, @Nullable Throwable failure) {
    if (failure != null) {
      boolean wrapped = failure instanceof CompletionException && failure.getCause() != null;
      return wrapped ? failure.getCause() : failure;
    }
    if (decided == null || decided.size() != entry.appends().size()) {
      return new IllegalStateException(
          "an entry of "
              + entry.appends().size()
              + " appends came back with "
              + (decided == null ? "no" : decided.size())
              + " outcomes");
    }
    return null;
  }

  /** Answers a limited number of appends, so that a large entry does not delay the next. */
  private void answerSome() {
    int left = ANSWERS_PER_TURN;
    long now = toAnswer.isEmpty() ? 0 : options.time().nanoTime();
    InFlightEntry entry;
    while (left > 0 && (entry = toAnswer.peek()) != null) {
      List<AppendOutcome> outcomes = entry.outcomes();
      List<PendingAppend> appends = entry.appends();
      if (outcomes == null) {
        throw new IllegalStateException("a settled entry has neither outcomes nor a failure");
      }
      int from = answeredOfFirst;
      while (left > 0 && answeredOfFirst < appends.size()) {
        answer(appends.get(answeredOfFirst), new Decided(outcomes.get(answeredOfFirst)), now);
        answeredOfFirst++;
        left--;
      }
      appends.subList(from, answeredOfFirst).forEach(PendingAppend::afterDecisions);
      if (answeredOfFirst == appends.size()) {
        toAnswer.remove();
        answeredOfFirst = 0;
      }
    }
  }

  private void sweepIfDue() {
    long now = options.time().nanoTime();
    if (now - lastSweepNanos < options.sweepInterval().toNanos()) {
      return;
    }
    lastSweepNanos = now;
    entries.sweep(now);
    for (InFlightEntry entry : inFlight) {
      if (entry.hasExpired(now)) {
        for (PendingAppend append : entry.appends()) {
          if (append.expired(now) && append.isOverdue(now)) {
            answer(append, TOO_LATE, now);
          }
        }
      }
    }
  }

  /** How long the driver may sleep before deadlines must be checked; 0 = indefinitely. */
  long sleepNanos() {
    return inFlight.isEmpty() && queue.isEmpty() && deferred.isEmpty() && rejections.isEmpty()
        ? 0
        : options.sweepInterval().toNanos();
  }

  private NotAppended overloaded() {
    return new NotAppended(
        Reason.OVERLOADED,
        "the append queue is full: it holds at most "
            + options.maxQueuedAppends()
            + " appends and "
            + options.maxQueuedBytes()
            + " bytes");
  }

  private static String message(Throwable failure) {
    return failure.getMessage() == null ? failure.toString() : failure.getMessage();
  }

  /** Whether another entry may be in flight, so that new appends should wake the driver. */
  boolean wakesOnArrival() {
    return inFlight.size() < options.maxInFlight();
  }

  /** Whether {@link #turn} has work to do. */
  boolean hasNews() {
    return owesAnswers()
        || deferred.hasChecked()
        || rejections.hasNews()
        || (mayHandOver() && !queue.isEmpty());
  }

  /** Whether a completed entry has unanswered appends. */
  boolean owesAnswers() {
    return !settled.isEmpty() || !toAnswer.isEmpty();
  }

  /** Whether any proposed entry is in flight or unanswered. */
  boolean isBusy() {
    return !inFlight.isEmpty() || !toAnswer.isEmpty();
  }

  /** Answers everything that is still queued. */
  void giveBackQueued(NotAppended answer) {
    drain(append -> giveBack(append, answer));
  }

  private void drain(Consumer<PendingAppend> to) {
    rejections.drain(to);
    deferred.drain(to);
    queue.drain(to);
  }

  /** Answers appends of completed entries, without proposing new ones. */
  void answerSettled() {
    takeSettled();
    answerSome();
  }

  /** Answers all proposed appends; those still in flight get {@code unsettled}. */
  void answerAll(Unknown unsettled) {
    takeSettled();
    while (!toAnswer.isEmpty()) {
      answerSome();
    }
    for (InFlightEntry entry : inFlight) {
      entry.appends().forEach(append -> answer(append, unsettled, 0));
    }
  }
}
