package io.varve.statemachine.store.write;

import io.varve.statemachine.store.rocksdb.Batch;
import java.util.Arrays;

/** Locates the event records of the entry being applied in its batch, by position. */
final class StagedEvents {

  private long committedHead;
  private int[] offsets = new int[64];
  private int[] lengths = new int[64];
  private int size;

  /** Resets for an entry whose events follow {@code head}. */
  void clear(long head) {
    committedHead = head;
    size = 0;
  }

  /** Adds the event at the next position. */
  void add(int offset, int length) {
    if (size == offsets.length) {
      offsets = Arrays.copyOf(offsets, size * 2);
      lengths = Arrays.copyOf(lengths, size * 2);
    }
    offsets[size] = offset;
    lengths[size] = length;
    size++;
  }

  boolean contains(long position) {
    return position > committedHead;
  }

  /** Copies the record at a staged position. */
  byte[] record(long position, Batch batch) {
    int index = (int) (position - committedHead - 1);
    return Arrays.copyOfRange(batch.out().array(), offsets[index], offsets[index] + lengths[index]);
  }
}
