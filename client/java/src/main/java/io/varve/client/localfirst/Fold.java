package io.varve.client.localfirst;

import io.varve.client.Event;
import java.util.Collection;
import java.util.OptionalLong;

/**
 * Reduces a source's events to its state, and decides which events are stored. The caller must pass
 * each event once, in position order.
 *
 * @param <S> the state type
 */
interface Fold<S> {

  /** Identifies the stored representation. Data stored under a different kind is discarded. */
  String kind();

  /** Whether the newest event per key is all that is needed. */
  boolean latestOnly();

  /** The lowest version of the events in the state; empty if it has none. */
  OptionalLong oldestVersion();

  void reset();

  /** Whether the state has a newer event of this key, as later pages of a snapshot can cause. */
  default boolean supersedes(Event event) {
    return false;
  }

  /** Applies the source's next event from the log. */
  void apply(Event event);

  /** Returns the event's storage key; empty if the event is not stored. */
  String keptAs(Event event);

  /** Returns the state with the overlay applied, oldest event first. */
  S with(Collection<LocalEvent> overlay);
}
