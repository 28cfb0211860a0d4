package io.varve.node.read;

import io.varve.node.scheduling.Time;
import io.varve.statemachine.EventCursor;
import org.jspecify.annotations.Nullable;

/** Owns at most one open cursor. One thread at a time may change it; any thread may inspect it. */
final class CursorSlot implements AutoCloseable {

  private volatile @Nullable EventCursor cursor;
  private long openedNanos;

  @Nullable EventCursor get() {
    return cursor;
  }

  EventCursor hold(EventCursor opened) {
    openedNanos = Time.SYSTEM.nanoTime();
    cursor = opened;
    return opened;
  }

  long ageNanos() {
    return Time.SYSTEM.nanoTime() - openedNanos;
  }

  /** Closes the cursor, if any. The slot can be used again. */
  @Override
  public void close() {
    EventCursor open = cursor;
    if (open != null) {
      cursor = null;
      open.close();
    }
  }
}
