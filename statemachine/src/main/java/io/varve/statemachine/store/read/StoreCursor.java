package io.varve.statemachine.store.read;

import io.varve.statemachine.EventCursor;
import io.varve.statemachine.LogReader.Direction;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.store.LogColumns;
import io.varve.statemachine.store.StoreView;
import java.util.Optional;

/**
 * The base class of cursors. A cursor keeps the store open until it is closed, and reads one {@link
 * StoreView}, up to the head at the time it was opened.
 */
abstract class StoreCursor implements EventCursor {

  private final LogColumns log;
  private final long head;
  private final StoreView view;
  private final EventFetch events;
  private boolean ended;
  private boolean closed;

  /** Takes over a reference to the store that the caller has retained. */
  StoreCursor(LogColumns log, long head) {
    this.log = log;
    this.head = head;
    this.view = new StoreView(log.store());
    this.events = new EventFetch(log, view);
  }

  /** Clamps a start position to the end of the log that the cursor comes from. */
  static long start(long from, long head, Direction direction) {
    return direction == Direction.FORWARD ? Math.max(1, from) : Math.max(0, Math.min(head, from));
  }

  final LogColumns log() {
    return log;
  }

  final StoreView view() {
    return view;
  }

  final EventFetch events() {
    return events;
  }

  /** Returns the next event, or empty at the end, after which it is not called again. */
  abstract Optional<StoredEvent> advance();

  /** Does a bounded amount of searching; returns whether {@link #advance} will be quick. */
  boolean search() {
    return true;
  }

  /** Closes what this cursor opened. */
  abstract void closeReads();

  @Override
  public final boolean look() {
    requireOpen();
    return ended || search();
  }

  final void requireOpen() {
    if (closed) {
      throw new IllegalStateException("the cursor is closed");
    }
  }

  @Override
  public final Optional<StoredEvent> next() {
    requireOpen();
    if (ended) {
      return Optional.empty();
    }
    Optional<StoredEvent> next = advance();
    ended = next.isEmpty();
    return next;
  }

  @Override
  public final long head() {
    return head;
  }

  @Override
  public final void close() {
    if (!closed) {
      closed = true;
      try (view;
          events) {
        closeReads();
      } finally {
        log.store().release();
      }
    }
  }
}
