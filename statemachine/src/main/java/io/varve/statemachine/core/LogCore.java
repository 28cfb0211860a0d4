package io.varve.statemachine.core;

import io.varve.proto.replicated.v1.Founding;
import io.varve.proto.v1.Append;
import io.varve.statemachine.Outcome;
import io.varve.statemachine.dedup.AppendIndex;
import io.varve.statemachine.dedup.AppendMemory;
import io.varve.statemachine.dedup.OriginMemory;
import io.varve.statemachine.store.CommittedLog;
import io.varve.statemachine.store.LogSettings;
import io.varve.statemachine.store.StagedLog;

/** One log of a store: decides its appends, and knows their ids. For the store's one writer. */
final class LogCore {
  private final StagedLog log;
  private final AppendIndex appends = new AppendIndex();
  private final AppendDecision decision;

  LogCore(StagedLog log, CommittedLog committed) {
    this.log = log;
    this.decision = new AppendDecision(log, new AppendMemory(log, appends), new OriginMemory(log));
    log.settings()
        .ifPresent(
            settings ->
                committed.forEachRemembered(
                    Math.max(0, log.head() - settings.dedupWindow()),
                    row -> appends.add(row.idHigh(), row.idLow(), row.firstPosition())));
  }

  /** The ids that are remembered, which readers may look up too. */
  AppendIndex appends() {
    return appends;
  }

  /** Fixes the log's settings unless they are fixed; returns whether it did. */
  boolean found(Founding founding) {
    if (log.settings().isPresent()) {
      return false;
    }
    log.found(
        new LogSettings(
            founding.getLogIdentity(),
            founding.getLog(),
            saturated(founding.getDedupWindow()),
            saturated(founding.getScopeStepLimit())));
    return true;
  }

  /** An unsigned number, or the greatest signed one if it is above that. */
  private static long saturated(long unsigned) {
    return unsigned < 0 ? Long.MAX_VALUE : unsigned;
  }

  Outcome decide(Append append, long recordedMicros) {
    return decision.decide(append, recordedMicros);
  }

  /** Readers see this head now, and need no ids from before its window. */
  void published(long head) {
    log.settings().ifPresent(settings -> appends.forgetUpTo(head - settings.dedupWindow()));
  }
}
