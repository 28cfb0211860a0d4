package io.varve.statemachine.store.rocksdb;

import java.util.Arrays;
import org.rocksdb.RocksIterator;

/** An iterator over one log's rows of a column family. Holds native resources until closed. */
public final class RowIterator implements AutoCloseable {
  private final RocksIterator rows;
  private final KeyRange range;
  private byte[] whole = {};

  RowIterator(RocksIterator rows, KeyRange range) {
    this.rows = rows;
    this.range = range;
  }

  public void seekToFirst() {
    if (range.first().length == 0) {
      rows.seekToFirst();
    } else {
      rows.seek(range.first());
    }
  }

  public void seek(byte[] key) {
    rows.seek(range.whole(key));
  }

  public void seekForPrev(byte[] key) {
    rows.seekForPrev(range.whole(key));
  }

  public void next() {
    rows.next();
  }

  public void previous() {
    rows.prev();
  }

  /** Whether the iterator is on a row. Must be called after each move, as it loads the key. */
  public boolean isValid() {
    if (!Column.isValid(rows)) {
      return false;
    }
    whole = rows.key();
    return range.contains(whole);
  }

  /** The current key, without the log prefix. */
  public byte[] key() {
    return range.prefix().length == 0
        ? whole
        : Arrays.copyOfRange(whole, range.prefix().length, whole.length);
  }

  public byte[] value() {
    return rows.value();
  }

  @Override
  public void close() {
    rows.close();
  }
}
