package io.varve.statemachine;

import java.util.Optional;
import java.util.function.Consumer;

/**
 * Iterates over events of a {@link LogReader}, as of the time it was opened. Not thread-safe, but
 * may move between threads. Holds native resources until closed.
 */
public interface EventCursor extends AutoCloseable {

  /** Returns the next event up to {@link #head()}. Once empty, the result stays empty. */
  Optional<StoredEvent> next();

  /** Visits the events that are left. */
  default void forEachRemaining(Consumer<StoredEvent> action) {
    for (Optional<StoredEvent> next = next(); next.isPresent(); next = next()) {
      action.accept(next.get());
    }
  }

  /**
   * Searches for the next event for a few milliseconds at most. For callers that must not block:
   * {@link #next} can take long if a filter rarely matches.
   *
   * @return whether {@link #next} will return immediately; if false, call this again
   */
  default boolean look() {
    return true;
  }

  /** The last position searched without a match. Valid after {@link #look} returned false. */
  default long lookedAt() {
    throw new IllegalStateException("the next event is known");
  }

  /** The head when the cursor was opened. No later event is returned. */
  long head();

  @Override
  void close();
}
