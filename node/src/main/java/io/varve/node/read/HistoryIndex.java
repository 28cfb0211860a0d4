package io.varve.node.read;

import org.jspecify.annotations.Nullable;

/**
 * Finds a history on disk by the hash of its key, in a fixed amount of heap. A new entry replaces
 * the oldest of its two buckets, and two keys may share an entry. It consists of arrays, because
 * millions of objects would lengthen garbage collections. One thread may put; any may get and
 * outdate.
 */
final class HistoryIndex {
  static final int ENTRY_BYTES = Long.BYTES + 3 * Integer.BYTES;

  private static final int BUCKET_ENTRIES = 16;

  /**
   * Where a history is stored.
   *
   * @param address positive, and higher for newer entries
   * @param length 0 if the history is outdated
   * @param version the history's newest version, or the maximum. If it is outdated, the newest
   *     expired version that a load has seen since
   */
  record Entry(long address, int length, int version) {}

  /** 0 = unused. */
  private final long[] addresses;

  private final int[] hashes;
  private final int[] lengths;
  private final int[] versions;

  HistoryIndex(int capacity) {
    int entries = Math.max(1, (capacity + BUCKET_ENTRIES - 1) / BUCKET_ENTRIES) * BUCKET_ENTRIES;
    addresses = new long[entries];
    hashes = new int[entries];
    lengths = new int[entries];
    versions = new int[entries];
  }

  int capacity() {
    return hashes.length;
  }

  /** Returns a larger copy, for the thread that puts. It may miss a concurrent {@link #outdate}. */
  HistoryIndex grownTo(int capacity) {
    HistoryIndex grown = new HistoryIndex(capacity);
    for (int slot = 0; slot < capacity(); slot++) {
      Entry entry = entry(slot);
      if (entry != null) {
        grown.put(hashes[slot], entry);
      }
    }
    return grown;
  }

  synchronized @Nullable Entry get(int hash) {
    int slot = slot(hash);
    return hashes[slot] == hash ? entry(slot) : null;
  }

  private @Nullable Entry entry(int slot) {
    long address = addresses[slot];
    return address == 0 ? null : new Entry(address, lengths[slot], versions[slot]);
  }

  /** The address of the other key's entry that a put would replace; 0 = none. */
  synchronized long evicts(int hash) {
    int slot = slot(hash);
    return hashes[slot] == hash ? 0 : addresses[slot];
  }

  synchronized void put(int hash, Entry entry) {
    int slot = slot(hash);
    hashes[slot] = hash;
    addresses[slot] = entry.address();
    lengths[slot] = entry.length();
    versions[slot] = entry.version();
  }

  /** Marks an entry as outdated, if there is one. */
  synchronized void outdate(int hash, int expiredVersion) {
    int slot = slot(hash);
    if (hashes[slot] == hash) {
      lengths[slot] = 0;
      versions[slot] = expiredVersion;
    }
  }

  /**
   * The slot that has this hash, or else the oldest one of its two buckets. Scanning them in step
   * fills the emptier one, so that almost all slots get used before an entry is replaced.
   */
  private int slot(int hash) {
    int one = bucket(hash);
    int other = bucket(Integer.reverse(hash));
    int oldest = one;
    for (int i = 0; i < 2 * BUCKET_ENTRIES; i++) {
      int slot = (i % 2 == 0 ? one : other) + i / 2;
      if (hashes[slot] == hash) {
        return slot;
      }
      oldest = addresses[slot] < addresses[oldest] ? slot : oldest;
    }
    return oldest;
  }

  private int bucket(int hash) {
    return Math.floorMod(hash, capacity() / BUCKET_ENTRIES) * BUCKET_ENTRIES;
  }
}
