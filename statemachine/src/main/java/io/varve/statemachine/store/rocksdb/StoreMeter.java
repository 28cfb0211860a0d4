package io.varve.statemachine.store.rocksdb;

import io.varve.statemachine.StoreOptions;
import io.varve.statemachine.StoreStatistics;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.rocksdb.Cache;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.Statistics;
import org.rocksdb.TickerType;

/**
 * Reads RocksDB's resource and activity metrics. Thread-safe while the store is open.
 *
 * @param columns the column families by name, in reporting order
 * @param mergedWhole those that one compaction may rewrite entirely
 */
public record StoreMeter(
    RocksDB db,
    Map<String, ColumnFamilyHandle> columns,
    Cache cache,
    Statistics counters,
    StoreOptions options,
    Set<String> mergedWhole) {

  /**
   * The number of lookups and iterator moves since the store was opened. An iterator's moves count
   * once it is closed.
   */
  public long entriesRead() {
    return counters.getTickerCount(TickerType.NUMBER_KEYS_READ)
        + counters.getTickerCount(TickerType.NUMBER_DB_SEEK)
        + counters.getTickerCount(TickerType.NUMBER_DB_NEXT)
        + counters.getTickerCount(TickerType.NUMBER_DB_PREV);
  }

  public StoreStatistics read() {
    try {
      List<StoreStatistics.ColumnFamily> families = new ArrayList<>();
      long sstBytes = 0;
      for (Map.Entry<String, ColumnFamilyHandle> column : columns.entrySet()) {
        long bytes = db.getLongProperty(column.getValue(), "rocksdb.total-sst-files-size");
        sstBytes += bytes;
        families.add(
            new StoreStatistics.ColumnFamily(
                column.getKey(),
                bytes,
                db.getLongProperty(column.getValue(), "rocksdb.estimate-num-keys"),
                mergedWhole.contains(column.getKey())));
      }
      return new StoreStatistics(
          cache.getUsage(),
          options.blockCacheBytes(),
          cache.getPinnedUsage(),
          counters.getTickerCount(TickerType.BLOCK_CACHE_HIT),
          counters.getTickerCount(TickerType.BLOCK_CACHE_MISS),
          db.getAggregatedLongProperty("rocksdb.cur-size-all-mem-tables"),
          options.writeBufferBytes(),
          db.getAggregatedLongProperty("rocksdb.estimate-table-readers-mem"),
          db.getLongProperty("rocksdb.is-write-stopped") != 0,
          db.getLongProperty("rocksdb.actual-delayed-write-rate"),
          (int) db.getLongProperty("rocksdb.num-running-flushes"),
          (int) db.getLongProperty("rocksdb.num-running-compactions"),
          db.getAggregatedLongProperty("rocksdb.estimate-pending-compaction-bytes"),
          sstBytes,
          families);
    } catch (RocksDBException e) {
      throw Column.failed(e);
    }
  }
}
