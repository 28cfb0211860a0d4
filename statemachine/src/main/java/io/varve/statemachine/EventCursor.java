package io.varve.statemachine;

import java.util.Optional;
import java.util.function.Consumer;

/**
 * Walks events of a {@link LogReader} over the state at its opening. Not thread-safe, but may move
 * between threads. Holds native resources until closed.
 */
public interface EventCursor extends AutoCloseable {

  /** The next event, or empty when there is none up to {@link #head()}. Empty stays empty. */
  Optional<StoredEvent> next();

  /** Visits the events that are left. */
  default void forEachRemaining(Consumer<StoredEvent> action) {
    for (Optional<StoredEvent> next = next(); next.isPresent(); next = next()) {
      action.accept(next.get());
    }
  }

  /**
   * Looks for the next event for some milliseconds at most. For those who have other things to do:
   * {@link #next} alone may take long where a filter hardly ever matches.
   *
   * @return whether {@link #next} answers at once now; otherwise look again
   */
  default boolean look() {
    return true;
  }

  /**
   * After {@link #look} has answered false: up to which position, in the direction of the walk,
   * there is no further event.
   */
  default long lookedAt() {
    throw new IllegalStateException("the next event is known");
  }

  /** The head at the time the cursor was opened: nothing behind it is returned. */
  long head();

  @Override
  void close();
}
