package io.varve.node.groups;

import io.varve.node.read.Selection;
import io.varve.node.read.Selections;
import io.varve.proto.replicated.v1.FilterHistory;
import io.varve.proto.replicated.v1.FormerFilter;
import io.varve.proto.replicated.v1.SourceBehind;
import io.varve.proto.v1.Filter;
import io.varve.proto.v1.Group;
import io.varve.sources.GroupFilters;
import io.varve.sources.SystemSource;
import io.varve.sources.SystemType;
import io.varve.statemachine.EventCursor;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.LogReader.Direction;
import io.varve.statemachine.StoredEvent;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The events of one log that a group delivers. Not thread-safe. */
final class GroupEvents {
  // What is left of an event. Stored in SourceBehind.delivered_as.
  static final int WHOLE = 0;
  static final int STUB = 1;
  static final int GAP = 2;

  private final LogReader log;
  private final Selection selection;
  private final boolean namesSystemSources;

  /** What former filters select, by the last position to which each applies. */
  private final NavigableMap<Long, Selection> former = new TreeMap<>();

  GroupEvents(Group group, FilterHistory history, LogReader log) {
    Filter filter = group.getFilter();
    this.log = log;
    this.selection =
        group.hasFilter() ? Selections.matching(filter, true) : new Selection.WholeLog(false);
    this.namesSystemSources = GroupFilters.namesSystemSources(filter);
    for (FormerFilter one : history.getFormerList()) {
      former.putIfAbsent(
          one.getUpTo(),
          one.hasFilter()
              ? Selections.matching(one.getFilter(), true)
              : new Selection.WholeLog(false));
    }
  }

  LogReader log() {
    return log;
  }

  /** Whether the group receives all events except those of system sources. */
  boolean isUnfiltered() {
    return selection instanceof Selection.WholeLog;
  }

  /** Opens a cursor over the group's events; filter it with {@link #leavesOut}. */
  EventCursor after(long position) {
    return selection.open(log, position + 1, Direction.FORWARD);
  }

  /** Whether to skip an event returned by {@link #after}. */
  boolean leavesOut(StoredEvent event) {
    return selection.leavesOut(event)
        || (!namesSystemSources && SystemSource.isReserved(event.source()));
  }

  /** Opens a cursor over all of a source's events; filter it with {@link #includes}. */
  EventCursor ofSource(String source, long fromVersion) {
    return log.source(source, fromVersion, Direction.FORWARD);
  }

  boolean includes(StoredEvent ofSource) {
    Map.Entry<Long, Selection> earlier = former.ceilingEntry(ofSource.position());
    return ofSource.isMissing()
        || (earlier == null ? selection : earlier.getValue()).includes(ofSource);
  }

  boolean hasFormerFilters() {
    return !former.isEmpty();
  }

  static int formOf(StoredEvent event) {
    return event.isMissing() ? GAP : event.isErased() ? STUB : WHOLE;
  }

  int formOf(String source, long version) {
    return log.event(log.position(source, version).orElseThrow()) instanceof StoredEvent event
        ? formOf(event)
        : GAP;
  }

  /** Whether a source is parked, and the failed event has not been erased or expired since. */
  boolean staysParked(SourceBehind source) {
    return source.getParkedMicros() != 0 && isAsDelivered(source);
  }

  /** Whether a source waits for an operator or a deployment. */
  boolean isBlocked(SourceBehind source) {
    return staysParked(source) || (PendingSource.isDeferred(source) && isAsDelivered(source));
  }

  /** Whether a source's next event has not been erased or expired since it was delivered. */
  boolean isAsDelivered(SourceBehind source) {
    return source.getSource().equals(PendingSource.EXPIRED)
        || formOf(source.getSource(), source.getNext()) <= source.getDeliveredAs();
  }

  /**
   * The last version before the source's next erasure notice after {@code version}, or its newest.
   */
  long lastBeforeNotice(String source, long version) {
    long newest = log.version(source);
    Filter.Builder notices = Filter.newBuilder();
    notices.addAnyOfBuilder().setSource(source).addTypes(SystemType.NOTICE.type());
    try (EventCursor cursor =
        log.filter(
            notices.build(), log.position(source, version).orElseThrow() + 1, Direction.FORWARD)) {
      return Stream.generate(cursor::next)
          .takeWhile(Optional::isPresent)
          .map(Optional::orElseThrow)
          .filter(event -> !event.isMissing())
          .findFirst()
          .map(notice -> notice.version() - 1)
          .orElse(newest);
    }
  }
}
