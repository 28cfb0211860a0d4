package io.varve.statemachine.store;

import io.varve.statemachine.EventCursor;
import io.varve.statemachine.StoredEvent;
import java.util.Optional;

/**
 * A cursor over a store, which it keeps open until it is closed itself.
 *
 * <p>It sees one state: that of a {@link StoreView}, up to the head at its opening.
 */
abstract class StoreCursor implements EventCursor {

  private final LogColumns log;
  private final long head;
  private final StoreView view;
  private final EventFetch events;
  private boolean ended;
  private boolean closed;

  /** Over a store that the caller has retained for this cursor. */
  StoreCursor(LogColumns log, long head) {
    this.log = log;
    this.head = head;
    this.view = new StoreView(log.store());
    this.events = new EventFetch(log, view);
  }

  final StoreView view() {
    return view;
  }

  final EventFetch events() {
    return events;
  }

  /** The next event; empty at the end, and then not asked again. */
  abstract Optional<StoredEvent> advance();

  /** Looks for the next event for a short while; returns whether {@link #advance} is quick now. */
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
      try (view) {
        closeReads();
      } finally {
        log.store().release();
      }
    }
  }
}
