package io.varve.node.restore;

import io.varve.node.disk.NodeIdentity;
import io.varve.node.records.RawRecord;
import io.varve.node.records.RestoreRecords;
import io.varve.node.records.RestoreRecords.Restored;
import io.varve.node.records.SystemRecords;
import io.varve.proto.v1.NewEvent;
import io.varve.sources.SystemSource;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.store.restore.RestorePoint;
import io.varve.statemachine.store.restore.RestoredStore.RestoreResult;
import java.util.List;
import java.util.UUID;

/** What a restore must read from a log before it is cut and gets a new identity. */
record UncutLog(UUID lineage, List<RawRecord> indexDrops) {

  static UncutLog of(LogReader log) {
    return new UncutLog(
        RestoreRecords.lineage(log), SystemRecords.raw(SystemSource.INDEXES).all(log, "").toList());
  }

  /** The indexes that were dropped after a position. A cut there does not bring them back. */
  List<String> indexesDroppedAfter(long position) {
    return indexDrops.stream()
        .filter(drop -> drop.position() > position)
        .map(RawRecord::key)
        .toList();
  }

  NewEvent restoreRecord(RestoreResult cut, RestorePoint until) {
    return RestoreRecords.event(restored(cut, until), lineage);
  }

  NewEvent copyRecord(RestoreResult cut, RestorePoint until, String original) {
    return RestoreRecords.eventOfCopy(restored(cut, until), lineage, original);
  }

  private static Restored restored(RestoreResult cut, RestorePoint until) {
    return new Restored(
        NodeIdentity.uuid(cut.logIdentity()),
        cut.position(),
        Math.min(cut.position(), cut.idsForgottenUpTo()),
        until.isChosen());
  }
}
