package io.varve.statemachine.store.compaction;

import io.varve.statemachine.store.rocksdb.Column;
import io.varve.statemachine.store.rocksdb.Family;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.rocksdb.LevelMetaData;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.SstFileMetaData;

/**
 * Chooses how much of a range to compact within a budget of disk space, from the tables that a
 * column family has now. Not thread-safe.
 */
final class SlicePlanner {
  private final Family family;
  private final boolean leveled;
  private final long compactionBytes;
  private final List<LevelMetaData> levels;
  private final int baseLevel;
  private final Map<String, Boolean> deadByFile = new HashMap<>();

  /**
   * @param leveled false if RocksDB compacts the whole column family, whatever the range
   * @param compactionBytes RocksDB's {@code max_compaction_bytes} during a narrow slice
   */
  SlicePlanner(Family family, boolean leveled, long compactionBytes) {
    this.family = family;
    this.leveled = leveled;
    this.compactionBytes = compactionBytes;
    this.levels = family.db().getColumnFamilyMetaData(family.handle()).levels();
    try {
      this.baseLevel = (int) family.db().getLongProperty(family.handle(), "rocksdb.base-level");
    } catch (RocksDBException e) {
      throw Column.failed(e);
    }
  }

  /** Plans a prefix of the range that fits the budget, or else the cheapest one found. */
  RewriteSlice plan(TableRange range, long budget) {
    long total = levels.stream().mapToLong(LevelMetaData::size).sum();
    // Rows that pass through a middle level are briefly on disk a third time.
    long worstCase = leveled ? 2 * total - levels.get(levels.size() - 1).size() : total;
    if (!leveled || worstCase <= budget) {
      return new RewriteSlice(range, worstCase, false, Optional.empty());
    }
    List<byte[]> ends =
        levels.stream()
            .flatMap(level -> overlapping(level, range).stream())
            .filter(table -> !isDead(table))
            .map(SstFileMetaData::largestKey)
            .filter(range::continuesAfter)
            .sorted(Arrays::compareUnsigned)
            .toList();
    RewriteSlice best = new RewriteSlice(range, cost(range), true, Optional.empty());
    for (int count = ends.size(); count > 0 && best.bytes() > budget; count /= 2) {
      byte[] end = ends.get(count - 1);
      long bytes = cost(range.upTo(end));
      if (bytes < best.bytes()) {
        best = new RewriteSlice(range.upTo(end), bytes, true, Optional.of(range.after(end)));
      }
    }
    return best;
  }

  /** RocksDB merges each level's tables in the range with all that they overlap one level down. */
  private long cost(TableRange range) {
    // Tables of level 0 overlap each other, so one may pull in all.
    List<SstFileMetaData> above =
        overlapping(levels.get(0), range).isEmpty() ? List.of() : levels.get(0).files();
    long bytes = outputBytes(above, range);
    long inTransit = 0;
    for (LevelMetaData level : levels.subList(baseLevel, levels.size())) {
      long merged = outputBytes(overlapping(level, range.spanning(above)), range);
      if (level.level() > baseLevel && bytes > 0) {
        // The tables just written to the level above may reach beyond both ends of the range.
        merged = Math.min(merged + 2 * compactionBytes, outputBytes(level.files(), range));
        inTransit = Math.min(bytes, compactionBytes);
      }
      bytes += merged;
      above = overlapping(level, range);
    }
    return bytes + inTransit;
  }

  private static List<SstFileMetaData> overlapping(LevelMetaData level, TableRange range) {
    return level.files().stream().filter(range::overlaps).toList();
  }

  /** Dead tables cost nothing: otherwise expiry or a drop could never free a full disk. */
  private long outputBytes(List<SstFileMetaData> tables, TableRange range) {
    return tables.stream()
        .filter(table -> !(range.contains(table) && isDead(table)))
        .mapToLong(SstFileMetaData::size)
        .sum();
  }

  private boolean isDead(SstFileMetaData table) {
    return deadByFile.computeIfAbsent(table.fileName(), name -> !hasLiveRow(table));
  }

  private boolean hasLiveRow(SstFileMetaData table) {
    try (Slice end = new Slice(TableRange.successor(table.largestKey()));
        ReadOptions options = new ReadOptions().setFillCache(false).setIterateUpperBound(end);
        RocksIterator rows = family.db().newIterator(family.handle(), options)) {
      rows.seek(table.smallestKey());
      rows.status();
      return rows.isValid();
    } catch (RocksDBException e) {
      throw Column.failed(e);
    }
  }
}
