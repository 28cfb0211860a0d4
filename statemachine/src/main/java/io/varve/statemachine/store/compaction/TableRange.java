package io.varve.statemachine.store.compaction;

import io.varve.statemachine.store.column.AppendsColumn;
import io.varve.statemachine.store.column.EventsColumn;
import io.varve.statemachine.store.column.LatestColumn;
import io.varve.statemachine.store.column.MetaColumn;
import io.varve.statemachine.store.column.NamesColumn;
import io.varve.statemachine.store.rocksdb.KeyRange;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rocksdb.SstFileMetaData;

/** A key range of one column family, with both ends included. Immutable. */
public final class TableRange {
  final String family;

  /** Null = unbounded. */
  final byte @Nullable [] first;

  /** Null = unbounded. */
  final byte @Nullable [] last;

  private TableRange(String family, byte @Nullable [] first, byte @Nullable [] last) {
    this.family = family;
    this.first = first;
    this.last = last;
  }

  static TableRange whole(String family) {
    return new TableRange(family, null, null);
  }

  /** The events of a log from one position to another. */
  public static TableRange events(int log, long first, long last) {
    KeyRange keys = KeyRange.prefixed(log);
    return new TableRange(
        EventsColumn.NAME, keys.whole(EventsColumn.key(first)), keys.whole(EventsColumn.key(last)));
  }

  /** The column families that have labels, keys or digests. */
  public static List<TableRange> derived() {
    // The catalog held a key of each of the others while a log arrived.
    return Stream.of(NamesColumn.NAME, LatestColumn.NAME, AppendsColumn.NAME, MetaColumn.NAME)
        .map(TableRange::whole)
        .toList();
  }

  TableRange upTo(byte[] key) {
    return new TableRange(family, first, key);
  }

  TableRange after(byte[] key) {
    return new TableRange(family, successor(key), last);
  }

  static byte[] successor(byte[] key) {
    return Arrays.copyOf(key, key.length + 1);
  }

  /** The smallest range that contains this one and the tables. */
  TableRange spanning(List<SstFileMetaData> tables) {
    TableRange span = this;
    for (SstFileMetaData table : tables) {
      span =
          new TableRange(
              family,
              span.startsAfter(table.smallestKey()) ? table.smallestKey() : span.first,
              span.endsBefore(table.largestKey()) ? table.largestKey() : span.last);
    }
    return span;
  }

  boolean overlaps(SstFileMetaData table) {
    return !startsAfter(table.largestKey()) && !endsBefore(table.smallestKey());
  }

  boolean contains(SstFileMetaData table) {
    return !startsAfter(table.smallestKey()) && !endsBefore(table.largestKey());
  }

  boolean continuesAfter(byte[] key) {
    return !endsBefore(successor(key));
  }

  private boolean startsAfter(byte[] key) {
    return first != null && Arrays.compareUnsigned(first, key) > 0;
  }

  private boolean endsBefore(byte[] key) {
    return last != null && Arrays.compareUnsigned(last, key) < 0;
  }
}
