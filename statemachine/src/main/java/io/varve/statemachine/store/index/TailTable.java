package io.varve.statemachine.store.index;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.Arrays;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The unwritten newest positions of many lists, in two primitive arrays. One thread adds while any
 * thread reads.
 *
 * <p>Each tail is one region of {@code words}. A full region is copied to one of twice the size,
 * and never reused, so the positions that a reader has seen stay valid.
 */
public final class TailTable {
  private static final VarHandle WORD = MethodHandles.arrayElementVarHandle(long[].class);

  // The offsets within a region.
  private static final int LIST = 0;
  private static final int START = 1;
  private static final int SIZE = 2;
  private static final int POSITIONS = 3;

  private volatile long[] words;

  /** An open-addressing index of the regions' offsets; 0 = free. At most half full. */
  private volatile AtomicIntegerArray slots;

  private int usedWords = 1;
  private int lists;
  private long positions;

  TailTable() {
    this(0, 0);
  }

  private TailTable(int words, int lists) {
    this.words = new long[Math.max(64, words)];
    this.slots = new AtomicIntegerArray(4 * Integer.highestOneBit(Math.max(4, lists)));
  }

  /** Creates an empty table with capacity for about as much as this one holds. */
  TailTable successor() {
    return new TailTable(usedWords + usedWords / 4, lists);
  }

  /** A list's tail as it is now; null if it has none. Thread-safe. */
  public @Nullable ListBlock get(long list) {
    AtomicIntegerArray index = slots;
    int region = index.get(slot(index, list));
    // Read after the index, so that it contains the region.
    long[] array = words;
    // The writer may have just given the free slot to another list.
    return region == 0 || array[region + LIST] != list
        ? null
        : new ListBlock(
            array[region + START],
            array,
            region + POSITIONS,
            (int) (long) WORD.getAcquire(array, region + SIZE));
  }

  /** Adds a position above a list's last. */
  void add(long list, long place, long position) {
    int slot = slot(slots, list);
    int region = slots.getPlain(slot);
    int size = region == 0 ? 0 : (int) words[region + SIZE];
    if (region == 0) {
      region = allocate(1);
      words[region + LIST] = list;
      words[region + START] = place;
      lists++;
    } else if (Integer.bitCount(size) == 1) {
      int full = region;
      region = allocate(2 * size);
      System.arraycopy(words, full, words, region, POSITIONS + size);
    }
    words[region + POSITIONS + size] = position;
    WORD.setRelease(words, region + SIZE, size + 1L);
    slots.setRelease(slot, region);
    positions++;
    if (lists > slots.length() / 2) {
      AtomicIntegerArray grown = new AtomicIntegerArray(2 * slots.length());
      regions().forEach(one -> grown.setPlain(slot(grown, words[one + LIST]), one));
      slots = grown;
    }
  }

  public int lists() {
    return lists;
  }

  public long positions() {
    return positions;
  }

  /** Visits the tails in the order of their list numbers. */
  public void forEach(BiConsumer<Long, ListBlock> action) {
    long[] numbers = regions().mapToLong(region -> words[region + LIST]).toArray();
    Arrays.sort(numbers);
    for (long list : numbers) {
      action.accept(list, Objects.requireNonNull(get(list)));
    }
  }

  private IntStream regions() {
    return IntStream.range(0, slots.length()).map(slots::getPlain).filter(region -> region != 0);
  }

  private int allocate(int capacity) {
    int region = usedWords;
    usedWords += POSITIONS + capacity;
    if (usedWords > words.length) {
      words = Arrays.copyOf(words, usedWords + usedWords / 2);
    }
    return region;
  }

  /** The slot of a list, or the free slot where it would be inserted. */
  private int slot(AtomicIntegerArray index, long list) {
    int mask = index.length() - 1;
    int slot = (int) ((list * 0x9E3779B97F4A7C15L) >>> Long.numberOfLeadingZeros((long) mask));
    for (int region = index.get(slot);
        region != 0 && words[region + LIST] != list;
        region = index.get(slot)) {
      slot = (slot + 1) & mask;
    }
    return slot;
  }
}
