package io.varve.node.read;

import org.jspecify.annotations.Nullable;

/**
 * Finds a history on disk by the hash of its key, in a fixed amount of heap. A new entry replaces
 * the oldest of its two buckets, and two keys may share an entry. It consists of arrays, because
 * millions of objects would lengthen garbage collections. Thread-safe.
 */
final class HistoryIndex {
  static final int ENTRY_BYTES = Long.BYTES + 3 * Integer.BYTES;

  private static final int BUCKET_ENTRIES = 16;

  /**
   * Where a history is stored.
   *
   * @param address positive, and higher for newer entries
   * @param lastVersion the history's newest version, or the maximum
   */
  record Entry(long address, int length, int lastVersion) {}

  /** 0 = unused. */
  private final long[] addresses;

  private final int[] hashes;
  private final int[] lengths;
  private final int[] lastVersions;

  HistoryIndex(long maxEntries) {
    int entries =
        (int) Math.max(1, Math.min(1 << 30, maxEntries) / BUCKET_ENTRIES) * BUCKET_ENTRIES;
    addresses = new long[entries];
    hashes = new int[entries];
    lengths = new int[entries];
    lastVersions = new int[entries];
  }

  synchronized @Nullable Entry get(long hash) {
    int slot = slot(hash);
    return hashes[slot] == (int) hash && addresses[slot] != 0
        ? new Entry(addresses[slot], lengths[slot], lastVersions[slot])
        : null;
  }

  synchronized void put(long hash, Entry entry) {
    int slot = slot(hash);
    hashes[slot] = (int) hash;
    addresses[slot] = entry.address();
    lengths[slot] = entry.length();
    lastVersions[slot] = entry.lastVersion();
  }

  synchronized void remove(long hash) {
    int slot = slot(hash);
    if (hashes[slot] == (int) hash) {
      addresses[slot] = 0;
    }
  }

  /**
   * The slot that has this hash, or else the oldest one of its two buckets. Scanning them in step
   * fills the emptier one, so that almost all slots get used before an entry is replaced.
   */
  private int slot(long hash) {
    int one = bucket((int) (hash >>> Integer.SIZE));
    int other = bucket((int) hash);
    int oldest = one;
    for (int i = 0; i < 2 * BUCKET_ENTRIES; i++) {
      int slot = (i % 2 == 0 ? one : other) + i / 2;
      if (hashes[slot] == (int) hash) {
        return slot;
      }
      oldest = addresses[slot] < addresses[oldest] ? slot : oldest;
    }
    return oldest;
  }

  private int bucket(int hash) {
    return Math.floorMod(hash, hashes.length / BUCKET_ENTRIES) * BUCKET_ENTRIES;
  }
}
