package io.varve.statemachine.store.read;

import io.varve.statemachine.store.LogColumns;
import io.varve.statemachine.store.column.EventsColumn;
import io.varve.statemachine.store.rocksdb.RowIterator;
import java.util.HashMap;
import java.util.Map;
import org.rocksdb.ReadOptions;
import org.rocksdb.ReadTier;

/**
 * Measures the events of each log. RocksDB estimates a range of the memtables by their average row,
 * which hides one log's large events among another's small ones, so those rows are counted here,
 * incrementally. Thread-safe.
 */
public final class LogSizes {

  private record Unflushed(long upToPosition, long bytes) {}

  private final Map<Integer, Unflushed> byLog = new HashMap<>();
  private long layoutVersion;

  /**
   * The approximate size in tables, plus the uncompressed size in memtables. The store must be
   * retained.
   */
  public synchronized long bytes(LogColumns log) {
    EventsColumn events = log.events();
    // Before the version: otherwise the rows of a flush that ends in between would count twice.
    long inTables = events.tableBytes();
    long version = events.layoutVersion();
    if (version != layoutVersion) {
      layoutVersion = version;
      byLog.clear();
    }
    Unflushed counted = byLog.getOrDefault(log.number(), new Unflushed(0, 0));
    try (ReadOptions memtables = new ReadOptions().setReadTier(ReadTier.MEMTABLE_TIER);
        RowIterator rows = events.rows(memtables)) {
      for (rows.seek(EventsColumn.key(counted.upToPosition() + 1)); rows.isValid(); rows.next()) {
        counted =
            new Unflushed(EventsColumn.position(rows.key()), counted.bytes() + rows.value().length);
      }
    }
    if (counted.bytes() > 0) {
      byLog.put(log.number(), counted);
    }
    return inTables + counted.bytes();
  }
}
