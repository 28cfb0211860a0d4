package io.varve.cli.transfer;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.LongBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;

/**
 * Maps names to numbers without using the heap: a hash table with linear probing in a temporary
 * file. It stores 128-bit hashes instead of names. Not thread-safe.
 */
final class MappedCounters {
  /** A slot has two longs of the hash, and the number. */
  private static final int SLOT = 3;

  private static final int FIRST_SLOTS = 1 << 10;

  /** The most that one mapping holds. */
  private static final int MAX_SLOTS = 1 << 26;

  private LongBuffer table = LongBuffer.allocate(SLOT * FIRST_SLOTS);
  private int size;

  long getOrDefault(String name, long otherwise) {
    LongBuffer hash = hash(name);
    int slot = find(hash.get(0), hash.get(1));
    return table.get(slot) == 0 ? otherwise : table.get(slot + 2);
  }

  void put(String name, long number) throws IOException {
    if (size > table.capacity() / SLOT / 4 * 3) {
      grow();
    }
    LongBuffer hash = hash(name);
    put(hash.get(0), hash.get(1), number);
  }

  private void put(long first, long second, long number) {
    int slot = find(first, second);
    size += table.get(slot) == 0 ? 1 : 0;
    table.put(slot, first).put(slot + 1, second).put(slot + 2, number);
  }

  /** The first long is never 0, which marks an empty slot. */
  private static LongBuffer hash(String name) {
    LongBuffer hash =
        ByteBuffer.wrap(Hashing.murmur3_128().hashString(name, UTF_8).asBytes()).asLongBuffer();
    return hash.put(0, hash.get(0) | 1);
  }

  private int find(long first, long second) {
    int slot = SLOT * Math.floorMod(second, table.capacity() / SLOT);
    while (table.get(slot) != 0 && (table.get(slot) != first || table.get(slot + 1) != second)) {
      slot = (slot + SLOT) % table.capacity();
    }
    return slot;
  }

  private void grow() throws IOException {
    LongBuffer old = table;
    if (old.capacity() == SLOT * MAX_SLOTS) {
      throw new IOException("it has more than 50 million streams; split it by stream");
    }
    try (FileChannel file =
        FileChannel.open(
            Files.createTempFile("varve-import-", ".table"),
            StandardOpenOption.READ,
            StandardOpenOption.WRITE,
            StandardOpenOption.DELETE_ON_CLOSE)) {
      table =
          file.map(FileChannel.MapMode.READ_WRITE, 0, 2L * old.capacity() * Long.BYTES)
              .asLongBuffer();
    }
    size = 0;
    for (int slot = 0; slot < old.capacity(); slot += SLOT) {
      if (old.get(slot) != 0) {
        put(old.get(slot), old.get(slot + 1), old.get(slot + 2));
      }
    }
  }
}
