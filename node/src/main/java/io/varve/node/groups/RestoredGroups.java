package io.varve.node.groups;

import io.varve.node.records.CommandFactory;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.replicated.v1.GroupProgress;
import io.varve.proto.replicated.v1.SourceBehind;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.NewEvent;
import io.varve.sources.LogNames;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.StoredGroups;
import io.varve.statemachine.core.StoreCore;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Reconciles group progress with the logs of a restored store before it is read. Each group keeps
 * its position from the backup, capped at the log's head.
 */
public final class RestoredGroups {
  private RestoredGroups() {}

  /**
   * Caps group progress at the heads. Call before appending anything but the restore record.
   *
   * @param heads the restored position of each log, by name
   * @param apply applies a command to the store
   */
  public static void cutBack(
      StoreCore core, Map<String, Long> heads, Consumer<Command.Builder> apply) {
    GroupRecords.of(core.logs())
        .ifPresent(records ->
            records
                .sources(StoredGroups.PROGRESS)
                .filter(source -> !records.own().kept(source, 1, 1).isEmpty())
                .flatMap(source -> cutBack(records, source, heads).stream())
                .forEach(record ->
                    apply.accept(
                        CommandFactory.append(
                            LogNames.GROUPS,
                            Append.newBuilder().addEvents(record),
                            Instant.now()))));
  }

  private static Optional<NewEvent> cutBack(
      GroupRecords records, String source, Map<String, Long> heads) {
    String name = GroupRecords.logOf(source);
    Optional<LogReader> log = records.log(name);
    if (log.isEmpty() || !heads.containsKey(name)) {
      return Optional.empty();
    }
    long head = heads.get(name);
    GroupRecords.Stored stored = records.progress(source);
    if (stored.scanned() <= head
        && stored.skipped().values().stream().allMatch(position -> position <= head)) {
      return Optional.empty();
    }
    GroupProgress.Builder cut =
        stored.whole().clearBehind().setScanned(Math.min(head, stored.scanned()));
    if (cut.hasFilters()) {
      FilterChanges.cutBack(cut.getFiltersBuilder(), head);
    }
    stored
        .skipped()
        .forEach((skipped, position) -> cut.putSkipped(skipped, Math.min(position, head)));
    for (SourceBehind behind : stored.behind()) {
      long last =
          Math.min(
              behind.getLast(),
              behind.getSource().equals(PendingSource.EXPIRED)
                  ? head
                  : log.get().version(behind.getSource()));
      if (behind.getNext() <= last) {
        // A claim of the open delivery could acknowledge versions that now belong to other events.
        cut.addBehind(behind.toBuilder().setLast(last).clearDelivery());
      }
    }
    return Optional.of(GroupRecords.progressed(source, cut.build()));
  }

  /** Removes group progress for logs that the restore dropped again. */
  public static void forgetDropped(StoreCore core, Consumer<Command.Builder> apply) {
    GroupRecords.of(core.logs()).ifPresent(records -> records.removeOrphans(apply));
  }
}
