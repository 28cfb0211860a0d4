package io.varve.node.pipeline;

import io.varve.node.membership.Replicator;
import io.varve.node.pipeline.PipelineAnswer.NotAppended;
import io.varve.node.wire.Errors;
import java.util.Objects;
import java.util.Optional;

/**
 * Notes on each append what speaks against admitting it: its log's quota, or an {@link
 * AppendCheck}. Nothing speaks against what has landed before. Thread-safe; never throws.
 */
final class Screening {

  private static final long UNREADABLE = -1;

  /**
   * Later appends have passed this one, so it must not just be queued again. Its session sends it
   * anew where that keeps the caller's order, as after a change of leader.
   */
  private static final NotAppended OUTDATED =
      new NotAppended(
          PipelineAnswer.Reason.NOT_LEADER,
          "the log has changed while this append was checked; send it again");

  private final Replicator replicator;
  private final LogQuotas quotas;
  private final AppendCheck check;

  Screening(Replicator replicator, LogQuotas quotas, AppendCheck check) {
    this.replicator = replicator;
    this.quotas = quotas;
    this.check = check;
  }

  /** On the submitting thread, so that a costly check does not hold up the pipeline. */
  void onArrival(PendingAppend append) {
    Optional<NotAppended> overQuota = quotas.admit(append.log());
    if (overQuota.isPresent()) {
      append.screened(revision(), new Objection(Objection.WHOLE_APPEND, overQuota.get()));
    } else {
      examine(append);
    }
  }

  /** The check's revision now. */
  long revision() {
    try {
      return check.revision();
    } catch (RuntimeException e) {
      return UNREADABLE; // The check of the append meets the same fault, and tells its caller.
    }
  }

  /**
   * Whether an append may enter an entry. It is checked again if the revision has changed, since it
   * may have arrived before this node had caught up as the leader.
   */
  boolean admits(PendingAppend append, long revision) {
    if (append.objection() == null && append.screenedAt() != revision) {
      examine(append);
    }
    return append.objection() == null;
  }

  /**
   * The answer to an append that was not admitted, once all earlier entries are applied. Empty = it
   * is a retry, which apply answers.
   */
  Optional<PipelineAnswer> refusal(PendingAppend append) {
    Objection objection = Objects.requireNonNull(append.objection());
    int landed;
    try {
      landed = landedEvents(append);
    } catch (RuntimeException e) {
      return Optional.of(fault(e).answer());
    }
    if (landed == Landed.ALL) {
      append.screened(revision(), null);
      return Optional.empty();
    }
    boolean outdated =
        objection.event() != Objection.WHOLE_APPEND
            && (landed > objection.event() || append.screenedAt() != revision());
    return Optional.of(outdated ? OUTDATED : objection.answer());
  }

  private void examine(PendingAppend append) {
    try {
      long revision = check.revision();
      Optional<Objection> objection = check.check(append.log(), append.append(), 0);
      if (objection.isPresent()) {
        int landed = landedEvents(append);
        if (landed > objection.get().event()) {
          objection = check.check(append.log(), append.append(), landed);
        }
      }
      append.screened(revision, objection.orElse(null));
    } catch (RuntimeException e) {
      append.screened(UNREADABLE, fault(e));
    }
  }

  private int landedEvents(PendingAppend append) {
    return replicator
        .readerOf(append.log())
        .map(log -> Landed.events(append.append(), log))
        .orElse(0);
  }

  private static Objection fault(RuntimeException e) {
    return new Objection(Objection.WHOLE_APPEND, new PipelineAnswer.Refused(Errors.of(e)));
  }
}
