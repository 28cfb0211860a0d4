package io.varve.node.removal;

import com.google.common.collect.HashMultimap;
import com.google.common.collect.SetMultimap;
import com.google.common.collect.Sets;
import io.varve.node.disk.NodeIdentity;
import io.varve.node.records.MoveRecord;
import io.varve.node.records.RestoreRecords;
import io.varve.statemachine.LogReader;
import java.util.HashSet;
import java.util.Set;
import java.util.UUID;

/**
 * The {@linkplain RestoreRecords#lineage lineages} of the logs that a restore knows of, including
 * those that the restored store lacks. Not thread-safe.
 */
final class LogLineages {
  private final SetMultimap<UUID, String> names = HashMultimap.create();
  private final Set<String> movedWithoutLineage = new HashSet<>();

  void add(String name, LogReader log) {
    names.put(RestoreRecords.lineage(log), name);
  }

  /** An exact copy arrives as a moved log does, so it has move records. */
  void add(MoveRecord record) {
    if (record.move().getLineage().isEmpty()) {
      movedWithoutLineage.add(record.log());
    } else {
      names.put(NodeIdentity.uuid(record.move().getLineage()), record.log());
    }
  }

  /** The names of a log, its original and their exact copies. */
  Set<String> family(LogReader log) {
    return names.get(RestoreRecords.lineage(log));
  }

  /**
   * The logs that may be a copy of any other: they arrived before 0.7, and the store lacks them.
   */
  Set<String> unknown() {
    return Sets.difference(movedWithoutLineage, Set.copyOf(names.values())).immutableCopy();
  }
}
