package io.varve.statemachine.core;

import io.varve.proto.replicated.v1.Founding;
import io.varve.proto.v1.Reaction;
import io.varve.statemachine.AppendOutcome;
import io.varve.statemachine.command.AppendBytes;
import io.varve.statemachine.command.PlainAppend;
import io.varve.statemachine.dedup.AppendIds;
import io.varve.statemachine.dedup.AppendMemory;
import io.varve.statemachine.dedup.OriginMemory;
import io.varve.statemachine.store.column.LogSettings;
import io.varve.statemachine.store.write.StagedLog;
import java.util.function.Predicate;

/** Decides the appends of one log, and tracks their ids. Writer thread only. */
final class LogCore {
  private final StagedLog log;
  private final AppendIds ids;
  private final AppendDecision decision;

  LogCore(StagedLog log, AppendIds ids, PlainAppend plain, Predicate<Reaction> isCauseErased) {
    this.log = log;
    this.ids = ids;
    this.decision =
        new AppendDecision(
            log, new AppendMemory(log, ids), new OriginMemory(log), plain, isCauseErased);
  }

  StagedLog staged() {
    return log;
  }

  /** Founds the log unless it is already founded; returns whether it did. */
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

  /** Clamps an unsigned number to {@link Long#MAX_VALUE}. */
  private static long saturated(long unsigned) {
    return unsigned < 0 ? Long.MAX_VALUE : unsigned;
  }

  AppendOutcome decide(AppendBytes append, long recordedMicros) {
    return decision.decide(append, recordedMicros);
  }

  /** Called once the entry is written and visible to readers. */
  void published() {
    ids.published();
  }
}
