package io.varve.node.timers;

import io.varve.node.leader.StaleLogs;
import io.varve.sources.LogNames;
import io.varve.statemachine.CatalogEntry;
import io.varve.statemachine.LogCatalog;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.TimerState;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListSet;

/**
 * Tracks when each log's next timer is due, and which due logs have their turn. Holds one entry for
 * each log with timers, and wakes none. Not thread-safe.
 */
final class TimerAgenda {
  private record Entry(String log, TimerState state, long recordedMicros) {
    long dueMicros() {
      return state.next().dueMicros();
    }
  }

  private final LogCatalog logs;
  private final Map<String, Entry> entries = new HashMap<>();

  /** The open logs that were not due when last looked at. */
  private final NavigableSet<Entry> waiting =
      new TreeSet<>(Comparator.comparingLong(Entry::dueMicros).thenComparing(Entry::log));

  /** The due logs, in the order of their turns. A log goes to the back when it has had one. */
  private final Set<String> due = new LinkedHashSet<>();

  private final StaleLogs stale;

  private final NavigableSet<String> paused = new ConcurrentSkipListSet<>();

  /** No entry has a later recorded time. */
  private long maxRecordedMicros;

  private long pending;

  TimerAgenda(LogCatalog logs) {
    this.logs = logs;
    this.stale = new StaleLogs(logs);
  }

  /** Reads the state of the logs whose timers have changed. */
  void refresh() {
    // Its recorded time reveals a clock that was ahead, even if no timer has changed since.
    stale.add(LogNames.DEFAULT);
    stale.refresh(logs.takeTimerChanges(), entries.keySet(), this::read);
  }

  private void read(String log) {
    Optional<CatalogEntry> entry = logs.find(log).filter(CatalogEntry::isReadable);
    Optional<LogReader> reader = entry.map(logs::reader);
    if (reader.filter(LogReader::timersPaused).isPresent()) {
      paused.add(log);
    } else {
      paused.remove(log);
    }
    boolean fires = entry.filter(CatalogEntry::isSealed).isEmpty() && !paused.contains(log);
    long recorded = reader.map(LogReader::recordedMicros).orElse(0L);
    maxRecordedMicros = Math.max(maxRecordedMicros, recorded);
    Entry now =
        reader
            .flatMap(LogReader::timerState)
            .filter(one -> one.pending() > 0)
            .map(one -> new Entry(log, one, recorded))
            .orElse(null);
    Entry before = now == null ? entries.remove(log) : entries.put(log, now);
    pending +=
        (now == null ? 0 : now.state.pending()) - (before == null ? 0 : before.state.pending());
    if (before != null) {
      waiting.remove(before);
    }
    // Setting further timers must not cost a log its place.
    if (now == null
        || !fires
        || (before != null && !now.state.next().equals(before.state.next()))) {
      due.remove(log);
    }
    if (now != null && fires && !due.contains(log)) {
      waiting.add(now);
    }
  }

  /** The logs whose turn it is at a time. */
  List<String> turn(long micros, int max) {
    while (!waiting.isEmpty() && waiting.first().dueMicros() <= micros) {
      due.add(waiting.pollFirst().log);
    }
    return due.stream().filter(log -> entries.get(log).dueMicros() <= micros).limit(max).toList();
  }

  /** The logs whose timers are paused. Any thread may read this set. */
  Set<String> paused() {
    return paused;
  }

  /** How far a log with timers has recorded beyond a time. Delays count from there. */
  long recordedBeyond(long micros) {
    if (maxRecordedMicros > micros) {
      maxRecordedMicros =
          entries.values().stream().mapToLong(Entry::recordedMicros).max().orElse(0);
    }
    return Math.max(0, maxRecordedMicros - micros);
  }

  long pending() {
    return pending;
  }

  /** The earliest time at which an open log may have a timer. */
  long nextMicros() {
    long next = waiting.isEmpty() ? Long.MAX_VALUE : waiting.first().dueMicros();
    return due.stream().map(entries::get).mapToLong(Entry::dueMicros).reduce(next, Math::min);
  }
}
