package io.varve.node.pipeline;

import io.varve.node.pipeline.AppendCheck.Budget;
import io.varve.node.scheduling.Time;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Runs admission checks on worker threads, so that a costly one delays only its own log and other
 * costly ones. Each log has one check running or scheduled, and its later appends wait in order.
 * They all still count against the queue's capacity.
 *
 * <p>Confined to the pipeline's thread.
 */
final class DeferredChecks {

  /** Bounds a log's backlog, which also delays the responses behind it on a shared stream. */
  private static final long MAX_WAIT_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final AppendRejection OVERLOADED =
      new AppendRejection(
          AppendRejection.WHOLE_APPEND,
          new PipelineAnswer.NotAppended(
              PipelineAnswer.Reason.OVERLOADED,
              "this log receives appends faster than they can be validated against its schemas"));

  private static final CompletableFuture<Void> DONE = CompletableFuture.allOf();

  /** A check that exceeds {@link Budget#SHORT} starts again among the long ones. */
  record Workers(Executor shortChecks, Executor longChecks) {}

  private record Task(PendingAppend append, CompletableFuture<?> done) {}

  private final AppendQueue queue;
  private final AdmissionCheck admission;
  private final Workers workers;
  private final Time time;
  private final Runnable whenChecked;

  private final Set<PendingAppend> held = new LinkedHashSet<>();
  private final Map<String, Task> lastByLog = new HashMap<>();

  /** Filled by the workers. */
  private final Queue<PendingAppend> checked = new ConcurrentLinkedQueue<>();

  /**
   * @param whenChecked called on a worker when {@link #requeueChecked} has work to do
   */
  DeferredChecks(
      AppendQueue queue,
      AdmissionCheck admission,
      Workers workers,
      Time time,
      Runnable whenChecked) {
    this.queue = queue;
    this.admission = admission;
    this.workers = workers;
    this.time = time;
    this.whenChecked = whenChecked;
  }

  /**
   * Takes over the queue's first append if it has not passed at this revision, or must wait for an
   * earlier one. A check on arrival may be stale: this node may not yet have caught up as leader.
   */
  boolean defer(PendingAppend append, long revision) {
    boolean needsCheck = append.rejection() == null && append.screenedAt() != revision;
    Task previous = lastByLog.get(append.log());
    if (append.wasDeferred() || (!needsCheck && (previous == null || append.isSystemRecords()))) {
      return false;
    }
    queue.setAside();
    append.markDeferred();
    held.add(append);
    CompletableFuture<?> turn = previous == null ? DONE : previous.done();
    CompletableFuture<?> verdict = needsCheck ? checkAfter(turn, append, revision) : turn;
    CompletableFuture<?> done =
        verdict.thenRun(() -> {
          checked.add(append);
          whenChecked.run();
        });
    lastByLog.put(append.log(), new Task(append, done));
    requeueChecked();
    return true;
  }

  private CompletableFuture<?> checkAfter(
      CompletableFuture<?> turn, PendingAppend append, long revision) {
    boolean backlogged = !turn.isDone();
    long startBy = time.nanoTime() + MAX_WAIT_NANOS;
    return turn.thenComposeAsync(
        _ -> {
          if (backlogged && time.nanoTime() - startBy > 0) {
            append.screened(revision, OVERLOADED);
            return DONE;
          }
          check(append, Budget.SHORT);
          return append.isQueued() && AdmissionCheck.exceededBudget(append)
              ? CompletableFuture.runAsync(() -> check(append, Budget.FULL), workers.longChecks())
              : DONE;
        },
        workers.shortChecks());
  }

  private void check(PendingAppend append, Budget budget) {
    if (append.isQueued()) {
      admission.check(append, budget);
    }
  }

  /** Returns checked appends to the queue, ahead of those that arrived later. */
  void requeueChecked() {
    for (PendingAppend append = checked.poll(); append != null; append = checked.poll()) {
      if (held.remove(append)) {
        queue.putAhead(append);
        Task last = lastByLog.get(append.log());
        if (last != null && last.append().equals(append)) {
          lastByLog.remove(append.log());
        }
      }
    }
  }

  boolean hasChecked() {
    return !checked.isEmpty();
  }

  boolean isEmpty() {
    return held.isEmpty();
  }

  void forEach(Consumer<PendingAppend> visitor) {
    held.forEach(visitor);
  }

  /** Takes every append out. The results of running checks are ignored. */
  void drain(Consumer<PendingAppend> to) {
    forEach(queue::release);
    forEach(to);
    held.clear();
    lastByLog.clear();
  }
}
