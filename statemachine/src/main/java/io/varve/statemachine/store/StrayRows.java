package io.varve.statemachine.store;

import io.varve.statemachine.CatalogEntry;
import io.varve.statemachine.store.column.AppendsColumn;
import io.varve.statemachine.store.column.ByOriginColumn;
import io.varve.statemachine.store.column.LatestColumn;
import io.varve.statemachine.store.column.NamesColumn;
import io.varve.statemachine.store.index.BySourceColumn;
import io.varve.statemachine.store.index.LabelsColumn;
import io.varve.statemachine.store.rocksdb.Column;
import io.varve.statemachine.store.rocksdb.KeyRange;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.rocksdb.RocksIterator;

/** Finds rows that lie outside the key ranges of all logs. */
final class StrayRows {
  private static final Set<String> LISTS =
      Set.of(BySourceColumn.NAME, LabelsColumn.NAME, LatestColumn.NAME, ByOriginColumn.NAME);

  private StrayRows() {}

  /** Reports the column family and first key of each run of stray rows. */
  static void find(LogStore store, BiConsumer<String, byte[]> stray) {
    List<Integer> logs =
        Stream.concat(
                Stream.of(0),
                store.otherLogs(CatalogEntry::hasRows).stream().map(CatalogEntry::number))
            .toList();
    new TreeMap<>(store.families())
        .forEach((name, family) -> {
          try (RocksIterator rows = family.db().newIterator(family.handle(), store.wholeReads())) {
            rows.seekToFirst();
            for (KeyRange part : parts(name, logs)) {
              if (Column.isValid(rows) && Arrays.compareUnsigned(rows.key(), part.first()) < 0) {
                stray.accept(name, rows.key());
              }
              rows.seek(part.end());
            }
            if (Column.isValid(rows)) {
              stray.accept(name, rows.key());
            }
          }
        });
  }

  private static List<KeyRange> parts(String family, List<Integer> logs) {
    List<KeyRange> parts = new ArrayList<>();
    for (int log : logs) {
      parts.add(LISTS.contains(family) ? KeyRange.lists(log) : KeyRange.prefixed(log));
      if ((log != 0 && family.equals(NamesColumn.NAME)) || family.equals(AppendsColumn.NAME)) {
        parts.add(KeyRange.appendIds(log));
      }
    }
    parts.sort(Comparator.comparing(KeyRange::first, Arrays::compareUnsigned));
    return parts;
  }
}
