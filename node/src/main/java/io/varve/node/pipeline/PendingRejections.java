package io.varve.node.pipeline;

import io.varve.node.membership.Replicator;
import io.varve.node.pipeline.PipelineAnswer.NotAppended;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Holds appends that failed admission until it is known whether they are retries: all earlier
 * entries must be applied, and a majority must confirm this node's leadership. They wait outside
 * the queue, so that they block no other append, but still count against its capacity.
 *
 * <p>Confined to the pipeline's thread.
 */
final class PendingRejections {

  private record Round(List<PendingAppend> appends, CompletableFuture<?> certain) {}

  private final Replicator replicator;
  private final AppendQueue queue;
  private final AdmissionCheck admission;
  private final Runnable whenCertain;
  private final ArrayDeque<Round> rounds = new ArrayDeque<>();
  private List<PendingAppend> gathered = new ArrayList<>();

  /**
   * @param whenCertain called on any thread when {@link #settle} has work to do
   */
  PendingRejections(
      Replicator replicator, AppendQueue queue, AdmissionCheck admission, Runnable whenCertain) {
    this.replicator = replicator;
    this.queue = queue;
    this.admission = admission;
    this.whenCertain = whenCertain;
  }

  /** Takes over the append that is first in the queue. */
  void add(PendingAppend append) {
    queue.setAside();
    gathered.add(append);
  }

  /** Makes the appends added since the last call wait for this entry and a read barrier. */
  void waitFor(CompletableFuture<?> newestEntry) {
    if (!gathered.isEmpty()) {
      CompletableFuture<Void> certain =
          CompletableFuture.allOf(newestEntry, replicator.readBarrier());
      rounds.add(new Round(gathered, certain));
      gathered = new ArrayList<>();
      var _ = certain.whenComplete((nothing, failure) -> whenCertain.run());
    }
  }

  boolean isEmpty() {
    return rounds.isEmpty();
  }

  boolean hasNews() {
    Round oldest = rounds.peek();
    return oldest != null && oldest.certain().isDone();
  }

  /** Rejects the appends whose wait is over. Requeues retries for the state machine to answer. */
  void settle(BiConsumer<PendingAppend, PipelineAnswer> answer, NotAppended notLeader) {
    while (hasNews()) {
      Round round = rounds.remove();
      boolean leads = !round.certain().isCompletedExceptionally() && replicator.leads();
      for (PendingAppend append : round.appends()) {
        Optional<PipelineAnswer> refusal =
            leads ? admission.refusal(append) : Optional.of(notLeader);
        if (refusal.isPresent()) {
          queue.release(append);
          answer.accept(append, refusal.get());
        } else {
          queue.putBack(append);
        }
      }
    }
  }

  void forEach(Consumer<PendingAppend> visitor) {
    rounds.forEach(round -> round.appends().forEach(visitor));
    gathered.forEach(visitor);
  }

  void drain(Consumer<PendingAppend> to) {
    forEach(queue::release);
    forEach(to);
    rounds.clear();
    gathered.clear();
  }
}
