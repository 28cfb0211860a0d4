package io.varve.statemachine.store;

import java.util.Arrays;
import org.rocksdb.RocksIterator;

/** An iterator over one log's rows of a column family. Holds native resources until closed. */
final class Rows implements AutoCloseable {
  private final RocksIterator rows;
  private final KeyRange range;
  private byte[] whole = {};

  Rows(RocksIterator rows, KeyRange range) {
    this.rows = rows;
    this.range = range;
  }

  void seekToFirst() {
    if (range.first().length == 0) {
      rows.seekToFirst();
    } else {
      rows.seek(range.first());
    }
  }

  void seek(byte[] key) {
    rows.seek(range.whole(key));
  }

  void seekForPrev(byte[] key) {
    rows.seekForPrev(range.whole(key));
  }

  void next() {
    rows.next();
  }

  void previous() {
    rows.prev();
  }

  /** Whether the iterator is on a row. Must be called after each move, as it loads the key. */
  boolean isValid() {
    if (!Column.isValid(rows)) {
      return false;
    }
    whole = rows.key();
    return range.contains(whole);
  }

  /** The current key, without the log prefix. */
  byte[] key() {
    return range.prefix().length == 0
        ? whole
        : Arrays.copyOfRange(whole, range.prefix().length, whole.length);
  }

  byte[] value() {
    return rows.value();
  }

  @Override
  public void close() {
    rows.close();
  }
}
