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
 * The appends that were not admitted, until it is certain that they are no retries. That is so once
 * the entries before them are applied, and a majority has confirmed that this node still leads.
 * They wait beside the queue, so that they hold up no other append, and keep their room in it.
 *
 * <p>Used by the pipeline's thread only.
 */
final class Objections {

  private record Round(List<PendingAppend> appends, CompletableFuture<?> certain) {}

  private final Replicator replicator;
  private final AppendQueue queue;
  private final Screening screening;
  private final Runnable whenCertain;
  private final ArrayDeque<Round> rounds = new ArrayDeque<>();
  private List<PendingAppend> gathered = new ArrayList<>();

  /**
   * None yet.
   *
   * @param whenCertain called on any thread when {@link #settle} has something to do
   */
  Objections(Replicator replicator, AppendQueue queue, Screening screening, Runnable whenCertain) {
    this.replicator = replicator;
    this.queue = queue;
    this.screening = screening;
    this.whenCertain = whenCertain;
  }

  /** Takes over the append that is first in the queue. */
  void add(PendingAppend append) {
    queue.setAside();
    gathered.add(append);
  }

  /** Lets those that were added since the last call wait for the newest entry in flight. */
  void waitFor(CompletableFuture<?> newestEntry) {
    if (!gathered.isEmpty()) {
      CompletableFuture<Void> certain =
          CompletableFuture.allOf(newestEntry, replicator.readBarrier());
      rounds.add(new Round(gathered, certain));
      gathered = new ArrayList<>();
      var unused = certain.whenComplete((nothing, failure) -> whenCertain.run());
    }
  }

  boolean isEmpty() {
    return rounds.isEmpty();
  }

  boolean hasNews() {
    Round oldest = rounds.peek();
    return oldest != null && oldest.certain().isDone();
  }

  /** Refuses those whose wait is over. Retries go back into the queue: apply has their answers. */
  void settle(BiConsumer<PendingAppend, PipelineAnswer> answer, NotAppended notLeader) {
    while (hasNews()) {
      Round round = rounds.remove();
      boolean leads = !round.certain().isCompletedExceptionally() && replicator.leads();
      for (PendingAppend append : round.appends()) {
        Optional<PipelineAnswer> refusal =
            leads ? screening.refusal(append) : Optional.of(notLeader);
        if (refusal.isPresent()) {
          queue.release(append);
          answer.accept(append, refusal.get());
        } else {
          queue.putBack(append);
        }
      }
    }
  }

  /** Visits all that wait. */
  void forEach(Consumer<PendingAppend> visitor) {
    rounds.forEach(round -> round.appends().forEach(visitor));
    gathered.forEach(visitor);
  }

  /** Takes all of them out. */
  void drain(Consumer<PendingAppend> to) {
    forEach(queue::release);
    forEach(to);
    rounds.clear();
    gathered.clear();
  }
}
