package io.varve.node.groups;

import io.varve.node.wire.ErrorException;
import io.varve.proto.replicated.v1.FilterHistory;
import io.varve.proto.replicated.v1.FormerFilter;
import io.varve.proto.replicated.v1.GroupProgress;
import io.varve.proto.v1.ErrorCode;
import io.varve.proto.v1.Group;
import io.varve.proto.v1.NewEvent;
import io.varve.statemachine.EventCursor;
import io.varve.statemachine.GapMarkers;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.StoredGroups;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Maintains a log's {@link FilterHistory}. A new filter applies after the scanned position. Sources
 * that are behind reread earlier events, which the filter of that time must select: otherwise a
 * parked event could vanish, or an event appear below its source's mark.
 */
final class FilterChanges {

  /** With {@link GroupRequests#MAX_BEHIND}, keeps a progress record within one Raft entry. */
  private static final int MAX_HISTORY_BYTES = 64 << 10;

  private FilterChanges() {}

  /** Builds the record that retires a filter in a log; empty if the group has no progress there. */
  static Optional<NewEvent> retire(Group previous, String log, GroupRecords records) {
    String source = StoredGroups.progressPrefix(previous) + log;
    GroupRecords.Stored stored = records.progress(source);
    Optional<LogReader> reader = records.log(log);
    long passed =
        reader
            .map(of -> passed(new GroupEvents(previous, stored.filters(), of), stored.scanned()))
            .orElse(0L);
    if (passed == 0) {
      return Optional.empty();
    }
    long oldestPending =
        stored.behind().stream()
            .mapToLong(behind -> Backlog.firstPosition(behind, reader.get()))
            .min()
            .orElse(Long.MAX_VALUE);
    return Optional.of(
        GroupRecords.progressed(
            source,
            retire(previous, log, stored.whole().setScanned(passed).build(), oldestPending)));
  }

  /**
   * Returns the progress with which another filter can replace that of {@code previous}. It is also
   * valid if the filter stays, as when a leader fails partway through a change.
   *
   * @param oldestPending no source is behind at an earlier position
   */
  static GroupProgress retire(
      Group previous, String log, GroupProgress progress, long oldestPending) {
    FormerFilter.Builder retired = FormerFilter.newBuilder().setUpTo(progress.getScanned());
    if (previous.hasFilter()) {
      retired.setFilter(previous.getFilter());
    }
    FilterHistory history =
        FilterHistory.newBuilder()
            .setCurrentAfter(progress.getScanned())
            .addAllFormer(
                Stream.concat(
                        progress.getFilters().getFormerList().stream(), Stream.of(retired.build()))
                    .filter(former -> former.getUpTo() >= oldestPending)
                    .toList())
            .build();
    if (history.getSerializedSize() > MAX_HISTORY_BYTES) {
      throw new ErrorException(
          ErrorCode.ERROR_CODE_FAILED_PRECONDITION,
          "unacknowledged events in the log "
              + log
              + " need more than "
              + MAX_HISTORY_BYTES
              + " bytes of former filters: handle or skip them first");
    }
    return progress.toBuilder().setFilters(history).build();
  }

  /** Makes the current filter apply to all events after a restored head. */
  static void cutBack(FilterHistory.Builder history, long head) {
    history.setCurrentAfter(Math.min(head, history.getCurrentAfter()));
    history
        .getFormerBuilderList()
        .forEach(former -> former.setUpTo(Math.min(head, former.getUpTo())));
  }

  /**
   * The position before the next event to deliver, or the head. Lanes save such progress only
   * rarely.
   */
  private static long passed(GroupEvents events, long scanned) {
    long position = scanned;
    try (EventCursor cursor = events.after(scanned)) {
      while (position - scanned < Lane.UNSAVED_POSITIONS) {
        if (!cursor.look()) {
          position = Math.max(position, cursor.lookedAt());
          continue;
        }
        Optional<StoredEvent> next = cursor.next();
        if (next.isEmpty()) {
          return cursor.head();
        }
        StoredEvent event = next.get();
        if (!events.leavesOut(event)) {
          return Math.max(
              position,
              (event.isMissing() ? GapMarkers.firstPosition(event) : event.position()) - 1);
        }
        position = event.position();
      }
    }
    return position;
  }
}
