package io.varve.statemachine.store.write;

import static io.varve.statemachine.store.codec.Hashes.mix;

import com.google.protobuf.ByteString;
import io.varve.statemachine.ByteReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Caches a few numbers for each source and label of all logs, within one memory limit. Records are
 * packed into primitive arrays, so that millions of them cost the garbage collector nothing.
 *
 * <p>Eviction is second-chance, and happens only in {@link #trim}, between Raft entries, so staged
 * changes are never lost. Not thread-safe.
 */
final class NameCache {
  /** The kind of a source. The other kinds are {@code LabelKind} codes. */
  static final int SOURCE = 0;

  /** The initial content of each value. */
  static final long UNKNOWN = -1;

  private static final int KINDS = 8;

  // A record is the values, then the key: a header of log, kind and length, and the name in UTF-8.
  private static final int VALUES = 3;

  /** In a header: the record was hit since it was added or last spared. */
  private static final long USED = Long.MIN_VALUE;

  /** Small enough to resize or evict in milliseconds; more shards would cost CPU cache misses. */
  private static final int SHARD_BYTES = 4 << 20;

  /** A word of a record, and its share of the hash table. */
  private static final int BYTES_PER_WORD = 10;

  /** A handle to a name's values, valid until the next {@link #trim}. */
  static final class Entry {
    private final int log;
    private final String name;
    private final Shard shard;
    private final int offset;

    private Entry(int log, String name, Shard shard, int offset) {
      this.log = log;
      this.name = name;
      this.shard = shard;
      this.offset = offset;
    }

    long get(int value) {
      return shard.words[offset + value];
    }

    void set(int value, long content) {
      shard.words[offset + value] = content;
    }
  }

  private final Shard[] shards;
  private final int maxShardWords;
  private final List<Shard> overfull = new ArrayList<>();

  /** The last result of each kind: an append names its source twice, and labels repeat. */
  private @Nullable Entry[] recent = new Entry[KINDS];

  private long[] key = new long[16];
  private long seed;

  NameCache(long maxBytes) {
    this.shards = new Shard[(int) Long.highestOneBit(Math.max(1, maxBytes / SHARD_BYTES))];
    this.maxShardWords = (int) (maxBytes / shards.length / BYTES_PER_WORD);
    Arrays.setAll(shards, any -> new Shard());
  }

  /**
   * Keys the hash with the first secret given, so that clients cannot choose names that collide.
   * That empties the cache, so it must come before an entry's changes.
   */
  void seedOnce(ByteString secret) {
    if (seed == 0 && secret.size() >= Long.BYTES) {
      seed = secret.asReadOnlyByteBuffer().getLong() | 1;
      trim();
      Arrays.setAll(shards, any -> new Shard());
    }
  }

  /** Returns a name's entry, adding it if it is missing. */
  Entry find(int log, int kind, String name) {
    Entry entry = recent[kind];
    if (entry == null || entry.log != log || !entry.name.equals(name)) {
      encodeKey(log, kind, name.getBytes(StandardCharsets.UTF_8));
      long hash = hash(key, 0);
      Shard shard = shards[(int) (hash >>> Integer.SIZE) & (shards.length - 1)];
      entry = new Entry(log, name, shard, shard.findOrAdd((int) hash));
      recent[kind] = entry;
    }
    return entry;
  }

  /** Evicts records until the cache is within its limit. */
  void trim() {
    overfull.forEach(Shard::evict);
    overfull.clear();
    // A new array is young, so storing into it skips the collector's write barrier.
    recent = new Entry[KINDS];
  }

  private void encodeKey(int log, int kind, byte[] name) {
    long header = ((long) log * KINDS + kind) << Integer.SIZE | name.length;
    if (key.length <= keyWords(header)) {
      key = new long[2 * keyWords(header)];
    }
    key[0] = header;
    int whole = name.length / Long.BYTES;
    for (int i = 0; i < whole; i++) {
      key[1 + i] = ByteReader.longAt(name, i * Long.BYTES);
    }
    long rest = 0;
    for (int i = whole * Long.BYTES; i < name.length; i++) {
      rest = rest << Byte.SIZE | Byte.toUnsignedLong(name[i]);
    }
    key[1 + whole] = rest;
  }

  private static int keyWords(long header) {
    return 1 + ((int) header + Long.BYTES - 1) / Long.BYTES;
  }

  private static int recordWords(long[] words, int offset) {
    return VALUES + keyWords(words[offset + VALUES]);
  }

  private long hash(long[] words, int header) {
    long hash = mix(seed ^ (words[header] & ~USED));
    for (int i = 1; i < keyWords(words[header]); i++) {
      hash = mix(hash ^ words[header + i]);
    }
    return mix(hash);
  }

  /** Records from the oldest to the newest, and an open-addressing index of them. */
  private final class Shard {
    private long[] words = {};
    private int size;
    private int records;

    /** Record offsets, each plus one; 0 = free. At most half full. */
    private int[] slots = new int[8];

    /** Returns the offset of the record with the current key. */
    int findOrAdd(int hash) {
      int slot = hash & (slots.length - 1);
      for (; slots[slot] != 0; slot = (slot + 1) & (slots.length - 1)) {
        int offset = slots[slot] - 1;
        if (hasKey(offset + VALUES)) {
          words[offset + VALUES] |= USED;
          return offset;
        }
      }
      int offset = add();
      slots[slot] = offset + 1;
      if (++records > slots.length / 2) {
        slots = new int[2 * slots.length];
        index();
      }
      return offset;
    }

    private boolean hasKey(int header) {
      boolean equal = (words[header] & ~USED) == key[0];
      for (int i = 1; equal && i < keyWords(key[0]); i++) {
        equal = words[header + i] == key[i];
      }
      return equal;
    }

    private int add() {
      int offset = size;
      size += VALUES + keyWords(key[0]);
      if (size > words.length) {
        words = Arrays.copyOf(words, Math.min(2 * size, Math.max(size, maxShardWords) * 17 / 16));
      }
      Arrays.fill(words, offset, offset + VALUES, UNKNOWN);
      System.arraycopy(key, 0, words, offset + VALUES, keyWords(key[0]));
      if (offset <= maxShardWords && size > maxShardWords) {
        overfull.add(this);
      }
      return offset;
    }

    /** Removes the oldest quarter, except that used records become the newest. */
    void evict() {
      while (size > maxShardWords) {
        int cut = 0;
        while (cut < size / 4) {
          cut += recordWords(words, cut);
        }
        long[] oldest = Arrays.copyOf(words, cut);
        size -= cut;
        System.arraycopy(words, cut, words, 0, size);
        for (int offset = 0; offset < cut; offset += recordWords(oldest, offset)) {
          if ((oldest[offset + VALUES] & USED) == 0) {
            records--;
          } else {
            oldest[offset + VALUES] &= ~USED;
            System.arraycopy(oldest, offset, words, size, recordWords(oldest, offset));
            size += recordWords(oldest, offset);
          }
        }
      }
      Arrays.fill(slots, 0);
      index();
    }

    private void index() {
      for (int offset = 0; offset < size; offset += recordWords(words, offset)) {
        int slot = (int) hash(words, offset + VALUES) & (slots.length - 1);
        while (slots[slot] != 0) {
          slot = (slot + 1) & (slots.length - 1);
        }
        slots[slot] = offset + 1;
      }
    }
  }
}
