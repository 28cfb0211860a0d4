package io.varve.statemachine.store.read;

import io.varve.sources.TimerRecords;
import io.varve.statemachine.StoredTimer;
import io.varve.statemachine.TimerSlot;
import io.varve.statemachine.TimerState;
import io.varve.statemachine.store.LogColumns;
import io.varve.statemachine.store.column.SourcesColumn;
import io.varve.statemachine.store.rocksdb.Keys;
import io.varve.statemachine.store.rocksdb.PrefixScan;
import io.varve.statemachine.store.rocksdb.RowIterator;
import java.util.Collections;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Consumer;

/** Finds a log's pending timers, by their index or by their records. */
public final class TimerScans {
  private TimerScans() {}

  /** See {@link io.varve.statemachine.LogReader#timers}. */
  static List<TimerSlot> page(LogColumns log, String source, TimerSlot after, int max) {
    TreeSet<TimerSlot> page = new TreeSet<>();
    Consumer<TimerSlot> add =
        slot -> {
          if (slot.compareTo(after) > 0 && page.add(slot) && page.size() > max) {
            page.pollLast();
          }
        };
    if (source.isEmpty()) {
      TimerSlot first = log.timers().state().orElse(TimerState.NONE).next();
      TimerSlot _ =
          log.timers()
              .scan(
                  Collections.max(List.of(first, after)),
                  log.store().listReads(),
                  slot -> {
                    add.accept(slot);
                    return page.size() < max;
                  });
    } else {
      forEachOf(log, log.sources().number(TimerRecords.SOURCES + source), add);
    }
    return List.copyOf(page);
  }

  /** Visits the timers that are pending according to the records, without using their index. */
  public static void forEachRecorded(LogColumns log, Consumer<TimerSlot> action) {
    PrefixScan scan =
        new PrefixScan(SourcesColumn.key(TimerRecords.SOURCES), SourcesColumn.key(""));
    try (RowIterator names = log.sources().rows(log.store().scanReads())) {
      for (scan.start(names); scan.contains(names); names.next()) {
        forEachOf(log, Keys.first(names.value()), action);
      }
    }
  }

  private static void forEachOf(LogColumns log, long source, Consumer<TimerSlot> action) {
    byte[] first = log.latest().key(source, "");
    PrefixScan scan = new PrefixScan(first, first);
    try (RowIterator keys = log.latest().rows(log.store().listReads())) {
      for (scan.start(keys); scan.contains(keys); keys.next()) {
        StoredTimer.of(log.event(Keys.first(keys.value())))
            .map(StoredTimer::slot)
            .ifPresent(action);
      }
    }
  }
}
