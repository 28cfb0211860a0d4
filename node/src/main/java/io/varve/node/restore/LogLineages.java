package io.varve.node.restore;

import com.google.common.collect.HashMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.SetMultimap;
import com.google.common.collect.Sets;
import io.varve.node.records.MoveRecord;
import io.varve.node.records.RestoreRecords;
import io.varve.node.removal.ErasureRecord;
import io.varve.node.removal.RelatedLogs;
import io.varve.sources.LogNames;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.core.StoreCore;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Predicate;

/**
 * Decides which restored logs an erasure or withdrawal reaches: the log in which it was made, and
 * every log of the same {@linkplain RestoreRecords#lineage lineage}. Not thread-safe.
 */
final class LogLineages {
  private final StoreCore core;
  private final Predicate<String> restored;
  private final ListMultimap<UUID, String> stored;

  /** Includes logs that the store lacks. Forks may each have created a log of one name. */
  private final SetMultimap<String, UUID> byName = HashMultimap.create();

  private final Set<String> moved = new HashSet<>();

  LogLineages(StoreCore core, Predicate<String> restored) {
    this.core = core;
    this.restored = restored;
    this.stored = RelatedLogs.byLineage(core.logs());
    stored.forEach((lineage, name) -> byName.put(name, lineage));
    MoveRecord.ALL.all(core.reader(), "").forEach(this::add);
    ErasureRecord.ALL.forEachAfter(core.reader(), 0, this::add);
  }

  /** An exact copy arrives as a moved log does, so it has move records. */
  void add(MoveRecord record) {
    moved.add(record.log());
    RecordSubject.of(record).lineage().ifPresent(lineage -> byName.put(record.log(), lineage));
  }

  void add(ErasureRecord record) {
    record.lineage().ifPresent(lineage -> byName.put(record.log(), lineage));
  }

  /** Looks up a log that is being restored, and has not been dropped again. */
  Optional<LogReader> find(String name) {
    return core.logs().readable(name).filter(any -> restored.test(name));
  }

  /**
   * The restored logs that a record of a log reaches.
   *
   * @param lineage that log's lineage, if the record has it
   */
  Set<String> reachedFrom(String log, Optional<UUID> lineage) {
    Set<String> reached = new TreeSet<>(Set.of(log));
    lineage.map(Set::of).orElse(byName.get(log)).forEach(one -> reached.addAll(stored.get(one)));
    reached.removeIf(name -> find(name).isEmpty());
    return reached;
  }

  /** The logs whose records may reach a restored one. */
  Set<String> known() {
    return Sets.union(Set.of(LogNames.DEFAULT), byName.keySet());
  }

  /**
   * The logs that may be a copy of any other: they arrived before 0.7, and the store lacks them.
   */
  Set<String> unknown() {
    return Sets.difference(moved, byName.keySet());
  }
}
