package io.varve.node.pipeline;

import io.varve.node.membership.Replicator;
import io.varve.node.pipeline.AppendCheck.Budget;
import io.varve.node.pipeline.PipelineAnswer.NotAppended;
import io.varve.node.wire.Errors;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.Share;
import io.varve.proto.v1.ShareAccess;
import io.varve.sources.ShareRecords;
import io.varve.sources.SourcePrefixes;
import io.varve.statemachine.StoredShares;
import java.util.Objects;
import java.util.Optional;

/**
 * Checks each append against its log's quota, the rule for shared prefixes and the {@link
 * AppendCheck}, and records the result on it. Events that have already committed are exempt.
 * Thread-safe; never throws.
 */
final class AdmissionCheck {

  // Revisions that no check has.
  private static final long UNREADABLE = -1;
  private static final long UNCHECKED = -2;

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

  /** Runs on the submitting thread, and leaves anything costly to {@link DeferredChecks}. */
  void onArrival(PendingAppend append) {
    Optional<NotAppended> overQuota = quotas.admit(append.log(), onlyReducesShares(append));
    if (overQuota.isPresent()) {
      append.screened(
          revision(), new AppendRejection(AppendRejection.WHOLE_APPEND, overQuota.get()));
    } else {
      check(append, Budget.INLINE);
    }
  }

  /**
   * Whether an append only withdraws shares or makes existing ones read-only, which neither a full
   * log nor a full disk may prevent.
   */
  boolean onlyReducesShares(PendingAppend append) {
    return ShareRecords.hasShares(append.append())
        && append.append().getEventsList().stream()
            .allMatch(entry -> isReduction(append.log(), entry.getShare()));
  }

  private boolean isReduction(String log, Share share) {
    if (share.getAccess() != ShareAccess.SHARE_ACCESS_READ) {
      return share.getAccess() == ShareAccess.SHARE_ACCESS_NONE;
    }
    String holder = ShareRecords.source(share.getHolder());
    try {
      return replicator
          .readerOf(log)
          .flatMap(reader -> new StoredShares(reader).current(holder, share.getPrefix()))
          .isPresent();
    } catch (RuntimeException unreadable) {
      return false;
    }
  }

  /** A stored share whose prefix lacks a separator can still be withdrawn or made read-only. */
  private Optional<AppendRejection> openEndedShare(PendingAppend append) {
    for (int i = 0; i < append.append().getEventsCount(); i++) {
      NewEvent entry = append.append().getEvents(i);
      if (!entry.hasShare()) {
        continue;
      }
      Optional<String> why = SourcePrefixes.whyOpenEnded(entry.getShare().getPrefix());
      if (why.isPresent() && !isReduction(append.log(), entry.getShare())) {
        return Optional.of(
            new AppendRejection(
                AppendRejection.WHOLE_APPEND,
                new PipelineAnswer.Refused(
                    Errors.invalid("append.events[" + i + "].share.prefix", why.get()))));
      }
    }
    return Optional.empty();
  }

  long revision() {
    try {
      return check.revision();
    } catch (RuntimeException e) {
      return UNREADABLE; // Checking the append hits the same error and reports it.
    }
  }

  /**
   * Returns the answer to an append that failed admission; call once all earlier entries are
   * applied. Empty for a retry, which the state machine answers.
   */
  Optional<PipelineAnswer> refusal(PendingAppend append) {
    AppendRejection rejection = Objects.requireNonNull(append.rejection());
    int committed;
    try {
      committed = committedEvents(append);
    } catch (RuntimeException e) {
      return Optional.of(fault(e).answer());
    }
    if (committed == RetryDetection.ALL) {
      append.screened(revision(), null);
      return Optional.empty();
    }
    boolean outdated =
        rejection.event() != AppendRejection.WHOLE_APPEND
            && (committed > rejection.event() || append.screenedAt() != revision());
    return Optional.of(outdated ? OUTDATED : rejection.answer());
  }

  /** Records the verdict on an append, or that the budget was too small. */
  void check(PendingAppend append, Budget budget) {
    try {
      long revision = check.revision();
      Optional<AppendRejection> openEnded = openEndedShare(append);
      if (openEnded.isPresent()) {
        append.screened(revision, openEnded.get());
        return;
      }
      Optional<AppendRejection> rejection = check.check(append.log(), append.append(), 0, budget);
      if (rejection.isPresent()) {
        int committed = committedEvents(append);
        if (committed > rejection.get().event()) {
          rejection = check.check(append.log(), append.append(), committed, budget);
        }
      }
      append.screened(revision, rejection.orElse(null));
    } catch (AppendCheck.OverBudgetException e) {
      append.screened(UNCHECKED, null);
    } catch (RuntimeException | Error e) {
      // An escaping error would leave the log's later appends waiting for this one.
      append.screened(UNREADABLE, fault(e));
    }
  }

  static boolean exceededBudget(PendingAppend append) {
    return append.screenedAt() == UNCHECKED;
  }

  private int committedEvents(PendingAppend append) {
    return replicator
        .readerOf(append.log())
        .map(log -> RetryDetection.events(append.append(), log))
        .orElse(0);
  }

  private static AppendRejection fault(Throwable e) {
    return new AppendRejection(
        AppendRejection.WHOLE_APPEND, new PipelineAnswer.Refused(Errors.of(e)));
  }
}
