package io.varve.statemachine.store.read;

import java.util.Optional;

/** Gives a log's reader the state that is visible now. Thread-safe. */
public interface PublishedLog {
  /** May read the store. */
  PublishedState get();

  /** Like {@link #get}, but empty if that would read the store. */
  default Optional<PublishedState> inMemory() {
    return Optional.of(get());
  }
}
