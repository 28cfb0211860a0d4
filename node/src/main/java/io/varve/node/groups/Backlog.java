package io.varve.node.groups;

import io.varve.node.scheduling.Time;
import io.varve.node.wire.Timestamps;
import io.varve.proto.replicated.v1.SourceBehind;
import io.varve.proto.v1.DescribeGroupResponse;
import io.varve.proto.v1.Group;
import io.varve.proto.v1.ParkedSource;
import io.varve.sources.SystemSource;
import io.varve.sources.SystemType;
import io.varve.statemachine.EventCursor;
import io.varve.statemachine.GapMarkers;
import io.varve.statemachine.LogGoneException;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.LogReader.Direction;
import io.varve.statemachine.SourcePage;
import io.varve.statemachine.SourcePage.ListedSource;
import io.varve.statemachine.StoreException;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.StoredGroups;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.ToLongFunction;

/**
 * Counts a group's unacknowledged events from its stored progress and its logs. Single-use; not
 * thread-safe.
 */
final class Backlog {
  private static final int MAX_LISTED = 1_000;
  private static final int MAX_FAILING = 100;

  private final GroupRecords records;
  private final Group group;
  private final BooleanSupplier isLate;
  private final DescribeGroupResponse.Builder counts = DescribeGroupResponse.newBuilder();

  private long toLeaveOut;
  private long oldestMicros = Long.MAX_VALUE;

  private Backlog(GroupRecords records, Group group, long parkedOffset, BooleanSupplier isLate) {
    this.records = records;
    this.group = group;
    this.toLeaveOut = parkedOffset;
    this.isLate = isLate;
  }

  /**
   * Describes a group, except for its consumers. After the timeout, stops counting and only
   * searches for the oldest events.
   */
  static DescribeGroupResponse.Builder of(
      GroupRecords records, Group group, GroupTarget reach, long parkedOffset, Duration timeout) {
    long end = Time.SYSTEM.nanoTime() + timeout.toNanos();
    Backlog backlog =
        new Backlog(records, group, parkedOffset, () -> Time.SYSTEM.nanoTime() - end > 0);
    records.logs(reach).forEach(backlog::addUnlessDropped);
    if (backlog.oldestMicros != Long.MAX_VALUE) {
      backlog.counts.setOldest(Timestamps.ofMicros(backlog.oldestMicros));
    }
    if (reach.only().isEmpty()) {
      backlog.counts.clearCheckpoint();
    }
    return backlog.counts.setGroup(group);
  }

  private void addUnlessDropped(String name) {
    try {
      records.log(name).ifPresent(log -> add(name, log));
    } catch (LogGoneException | StoreException e) {
      if (records.log(name).isPresent()) {
        throw e;
      }
    }
  }

  private void add(String logName, LogReader log) {
    GroupRecords.Stored progress = records.progress(StoredGroups.progressPrefix(group) + logName);
    GroupEvents events = new GroupEvents(group, progress.filters(), log);
    Map<String, ParkedSource.Builder> parked = new LinkedHashMap<>();
    counts.setCheckpoint(events.log().head());
    for (SourceBehind source : progress.behind()) {
      long position = firstPosition(source, events.log());
      holdsCheckpoint(position);
      if (!source.getError().isEmpty() && source.getParkedMicros() == 0) {
        counts.setFailingSources(counts.getFailingSources() + 1);
        if (counts.getFailingCount() < MAX_FAILING) {
          counts.addFailing(failure(logName, events.log(), source, position));
        }
      }
      if (!events.staysParked(source)) {
        counts.setWaiting(counts.getWaiting() + count(source, events));
        for (ListedSource kept : events.log().kept(source.getSource(), source.getNext(), 1)) {
          if (kept.version() <= source.getLast()
              && events.log().event(kept.lastPosition()) instanceof StoredEvent first) {
            waits(first);
          }
        }
      } else {
        parked.put(
            source.getSource(),
            failure(logName, events.log(), source, position)
                .setSince(Timestamps.ofMicros(source.getParkedMicros()))
                .setEvents(count(source, events)));
      }
    }
    addUnscanned(events, progress.scanned(), new SkippedAhead(progress.skipped()), parked);
    parked.values().forEach(this::list);
    if (progress.behind().stream().filter(events::isBlocked).count() >= group.getMaxBehind()
        && counts.getStalledLogsCount() < MAX_LISTED) {
      counts.addStalledLogs(logName);
    }
  }

  private static ParkedSource.Builder failure(
      String name, LogReader log, SourceBehind source, long position) {
    return ParkedSource.newBuilder()
        .setLog(name)
        .setSource(source.getSource())
        .setVersion(source.getNext())
        .setPosition(position)
        .setAttempts(source.getFailures())
        .setError(source.getError())
        .setErasureNotice(
            !source.getSource().equals(PendingSource.EXPIRED)
                && log.event(position) instanceof StoredEvent event
                && event.type().equals(SystemType.NOTICE.type()));
  }

  static long firstPosition(SourceBehind source, LogReader log) {
    return source.getSource().equals(PendingSource.EXPIRED)
        ? source.getNext()
        : log.position(source.getSource(), source.getNext()).orElseThrow();
  }

  /** Counts a source's matching events that are scanned but unacknowledged. */
  private long count(SourceBehind source, GroupEvents events) {
    if (source.getSource().equals(PendingSource.EXPIRED) || source.getNext() == source.getLast()) {
      return 1;
    }
    if (events.isUnfiltered() && !events.hasFormerFilters()) {
      return source.getLast() - source.getNext() + 1;
    }
    long count = 0;
    try (EventCursor cursor = events.ofSource(source.getSource(), source.getNext())) {
      for (long version = 0; version < source.getLast() && (count == 0 || !givesUp()); ) {
        StoredEvent event = cursor.next().orElseThrow();
        count += events.includes(event) ? 1 : 0;
        version = event.version();
      }
    }
    return count;
  }

  private void addUnscanned(
      GroupEvents events,
      long scanned,
      SkippedAhead skipped,
      Map<String, ParkedSource.Builder> parked) {
    try (EventCursor cursor = events.after(scanned)) {
      boolean foundOldest = false;
      for (long looks = 0; ; looks++) {
        // Take the first step even after the timeout: it nearly always finds the oldest event.
        if (looks > 0 && givesUp()) {
          if (!foundOldest) {
            holdsCheckpoint(scanned + 1);
          }
          return;
        }
        if (!cursor.look()) {
          continue;
        }
        Optional<StoredEvent> next = cursor.next();
        if (next.isEmpty()) {
          return;
        }
        StoredEvent event = next.get();
        if (events.leavesOut(event) || skipped.includes(event)) {
          continue;
        }
        ParkedSource.Builder source = parked.get(event.source());
        if (source != null) {
          source.setEvents(source.getEvents() + 1);
          continue;
        }
        counts.setWaiting(counts.getWaiting() + 1);
        if (!foundOldest) {
          // A gap marker has no time, so the age is that of the next event.
          foundOldest = !event.isMissing();
          waits(event);
          holdsCheckpoint(event.isMissing() ? GapMarkers.firstPosition(event) : event.position());
          if (foundOldest
              && events.isUnfiltered()
              && skipped.isEmpty()
              && events.log().gone().newestExpired() <= event.position()
              && !systemSources(events.log()).more()) {
            addAllAfter(event.position(), events.log(), parked);
            return;
          }
        }
      }
    }
  }

  /** Counts from versions instead of scanning; valid only without a filter or holes. */
  private void addAllAfter(long position, LogReader log, Map<String, ParkedSource.Builder> parked) {
    ToLongFunction<String> after =
        source ->
            source.equals(PendingSource.EXPIRED)
                ? 0
                : log.version(source) - log.versionAt(source, position, Direction.BACKWARD);
    long others =
        systemSources(log).sources().stream().map(ListedSource::source).mapToLong(after).sum();
    for (ParkedSource.Builder source : parked.values()) {
      long its = after.applyAsLong(source.getSource());
      source.setEvents(source.getEvents() + its);
      others += its;
    }
    counts.setWaiting(counts.getWaiting() + log.head() - position - others);
  }

  private static SourcePage systemSources(LogReader log) {
    return log.sources(SystemSource.PREFIX, "", MAX_LISTED);
  }

  private boolean givesUp() {
    return counts.setAtLeast(counts.getAtLeast() || isLate.getAsBoolean()).getAtLeast();
  }

  private void holdsCheckpoint(long position) {
    counts.setCheckpoint(Math.min(counts.getCheckpoint(), position - 1));
  }

  private void waits(StoredEvent event) {
    if (!event.isMissing()) {
      oldestMicros = Math.min(oldestMicros, event.recordedMicros());
    }
  }

  private void list(ParkedSource.Builder source) {
    counts.setParkedSources(counts.getParkedSources() + 1);
    counts.setParkedEvents(counts.getParkedEvents() + source.getEvents());
    if (toLeaveOut-- <= 0 && counts.getParkedCount() < MAX_LISTED) {
      counts.addParked(source);
    }
  }
}
