package io.varve.statemachine.store.rocksdb;

import java.util.Arrays;

/** A resumable scan over the keys that start with a prefix. */
public final class PrefixScan {

  private final byte[] prefix;
  private final byte[] from;

  /** Selects the keys that start with {@code prefix} and are greater than {@code after}. */
  public PrefixScan(byte[] prefix, byte[] after) {
    this.prefix = prefix;
    // Appending a zero byte gives the next greater key.
    byte[] next = Arrays.copyOf(after, after.length + 1);
    this.from = Arrays.compareUnsigned(next, prefix) > 0 ? next : prefix;
  }

  /** Seeks to the first selected key. */
  public void start(RowIterator rows) {
    rows.seek(from);
  }

  /** Whether the iterator is still on a selected key. */
  public boolean contains(RowIterator rows) {
    if (!rows.isValid()) {
      return false;
    }
    byte[] key = rows.key();
    return key.length >= prefix.length
        && Arrays.equals(key, 0, prefix.length, prefix, 0, prefix.length);
  }
}
