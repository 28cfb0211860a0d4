package io.varve.node.pipeline;

import io.varve.node.membership.Replicator;
import io.varve.node.pipeline.PipelineAnswer.NotAppended;
import io.varve.node.wire.Errors;
import java.util.Objects;
import java.util.Optional;

/**
 * Checks each append against its log's quota and the {@link AppendCheck}, and records the result on
 * it. Events that have already landed are exempt. Thread-safe; never throws.
 */
final class AdmissionCheck {

  private static final long UNREADABLE = -1;

  /**
   * Later appends have overtaken this one, so it cannot simply be requeued. Its session resends it
   * if that preserves the caller's order, as after a leader change.
   */
  private static final NotAppended OUTDATED =
      new NotAppended(
          PipelineAnswer.Reason.NOT_LEADER,
          "the log has changed while this append was checked; send it again");

  private final Replicator replicator;
  private final LogQuotas quotas;
  private final AppendCheck check;

  AdmissionCheck(Replicator replicator, LogQuotas quotas, AppendCheck check) {
    this.replicator = replicator;
    this.quotas = quotas;
    this.check = check;
  }

  /** Runs on the submitting thread, so that a costly check does not stall the pipeline. */
  void onArrival(PendingAppend append) {
    Optional<NotAppended> overQuota = quotas.admit(append.log());
    if (overQuota.isPresent()) {
      append.screened(
          revision(), new AppendRejection(AppendRejection.WHOLE_APPEND, overQuota.get()));
    } else {
      examine(append);
    }
  }

  long revision() {
    try {
      return check.revision();
    } catch (RuntimeException e) {
      return UNREADABLE; // Checking the append hits the same error and reports it.
    }
  }

  /**
   * Whether an append may enter an entry. It is checked again if the revision has changed, since it
   * may have arrived before this node had caught up as the leader.
   */
  boolean admits(PendingAppend append, long revision) {
    if (append.rejection() == null && append.screenedAt() != revision) {
      examine(append);
    }
    return append.rejection() == null;
  }

  /**
   * Returns the answer to an append that failed admission; call once all earlier entries are
   * applied. Empty for a retry, which the state machine answers.
   */
  Optional<PipelineAnswer> refusal(PendingAppend append) {
    AppendRejection rejection = Objects.requireNonNull(append.rejection());
    int landed;
    try {
      landed = landedEvents(append);
    } catch (RuntimeException e) {
      return Optional.of(fault(e).answer());
    }
    if (landed == RetryDetection.ALL) {
      append.screened(revision(), null);
      return Optional.empty();
    }
    boolean outdated =
        rejection.event() != AppendRejection.WHOLE_APPEND
            && (landed > rejection.event() || append.screenedAt() != revision());
    return Optional.of(outdated ? OUTDATED : rejection.answer());
  }

  private void examine(PendingAppend append) {
    try {
      long revision = check.revision();
      Optional<AppendRejection> rejection = check.check(append.log(), append.append(), 0);
      if (rejection.isPresent()) {
        int landed = landedEvents(append);
        if (landed > rejection.get().event()) {
          rejection = check.check(append.log(), append.append(), landed);
        }
      }
      append.screened(revision, rejection.orElse(null));
    } catch (RuntimeException e) {
      append.screened(UNREADABLE, fault(e));
    }
  }

  private int landedEvents(PendingAppend append) {
    return replicator
        .readerOf(append.log())
        .map(log -> RetryDetection.events(append.append(), log))
        .orElse(0);
  }

  private static AppendRejection fault(RuntimeException e) {
    return new AppendRejection(
        AppendRejection.WHOLE_APPEND, new PipelineAnswer.Refused(Errors.of(e)));
  }
}
