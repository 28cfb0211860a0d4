package io.varve.statemachine.store;

import io.varve.statemachine.StoreOptions;
import io.varve.statemachine.store.codec.Hashes;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * Tells from memory alone that a source is unchanged since a mark, so that a cache of its events
 * needs no lookup. Sources share a fixed number of slots, so it may report a change that another
 * source had. One thread writes; any may read.
 */
public final class RecentChanges {
  /** Marks grow across stores, because a cache outlives a store that a snapshot replaces. */
  private static final AtomicLong MARKS = new AtomicLong();

  private static final int MAX_SLOTS = 1 << 20;

  /** No source has this name, so its slot stands for a whole log. */
  private static final String WHOLE_LOG = "";

  private final long opened = MARKS.incrementAndGet();
  private final AtomicLongArray slots;
  private volatile long published = opened;
  private long next = MARKS.incrementAndGet();

  /** The table scales with the write buffer: 262,144 slots, or 2 MiB, for 64 MiB. */
  RecentChanges(StoreOptions options) {
    this.slots =
        new AtomicLongArray((int) Math.min(MAX_SLOTS, 1 + options.writeBufferBytes() / 256));
  }

  /** Records that the current entry appends to a source. Call it before the entry is written. */
  public void appended(int log, String source) {
    slots.setRelease(slot(log, source), next);
  }

  /** Likewise, that the entry erases or expires events of a log, or drops or moves it. */
  public void removed(int log) {
    appended(log, WHOLE_LOG);
  }

  /** Called once the current entry is visible to readers. */
  public void published() {
    published = next;
    next = MARKS.incrementAndGet();
  }

  /** A positive number for the state that readers see now. */
  public long mark() {
    return published;
  }

  public boolean isUnchanged(int log, String source, long mark) {
    return opened <= mark
        && slots.get(slot(log, source)) <= mark
        && slots.get(slot(log, WHOLE_LOG)) <= mark;
  }

  private int slot(int log, String source) {
    return Math.floorMod(
        Hashes.mix((long) log << Integer.SIZE ^ source.hashCode()), slots.length());
  }
}
