package io.varve.node.purge;

import com.google.common.collect.Range;
import io.varve.node.removal.ErasureRecord;
import io.varve.statemachine.CatalogEntry;
import io.varve.statemachine.LogCatalog;
import io.varve.statemachine.store.compaction.StoreRewriter;
import io.varve.statemachine.store.compaction.TableRange;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Collects the table ranges that may hold the data of erasure records. Not thread-safe. */
final class PurgeRanges {
  /** Positions closer than this are likely to share a table. */
  private static final long NEAR = 500_000;

  private final LogCatalog logs;

  /** The span of erased positions, by log number and bucket of {@link #NEAR} positions. */
  private final Map<Integer, Map<Long, Range<Long>>> spans = new TreeMap<>();

  private boolean everything;

  PurgeRanges(LogCatalog logs) {
    this.logs = logs;
  }

  void add(ErasureRecord record) {
    // Deleted logs and expired events leave rows anywhere.
    everything |= record.events().isEmpty() || record.coversExpired();
    int log = logs.find(record.log()).map(CatalogEntry::number).orElse(0);
    for (long position : record.events().keySet()) {
      spans
          .computeIfAbsent(log, any -> new TreeMap<>())
          .merge(position / NEAR, Range.singleton(position), Range::span);
    }
  }

  List<TableRange> ranges(StoreRewriter store) {
    if (everything) {
      return store.allRanges();
    }
    List<TableRange> ranges = new ArrayList<>();
    spans.forEach((log, ofLog) -> {
      for (Range<Long> span : ofLog.values()) {
        ranges.add(TableRange.events(log, span.lowerEndpoint(), span.upperEndpoint()));
      }
    });
    ranges.addAll(TableRange.derived());
    return ranges;
  }
}
