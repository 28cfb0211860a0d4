package io.varve.statemachine;

/** The result of looking up a position. An erased event is still a {@link StoredEvent}. */
public sealed interface Lookup permits StoredEvent, Lookup.Missing {

  /** Why there is no event. */
  enum Missing implements Lookup {
    /** The position is 0, or after the head. */
    OUTSIDE_THE_LOG,
    /** The event has expired. */
    EXPIRED
  }

  /**
   * Returns the event.
   *
   * @throws StoreException if there is none
   */
  default StoredEvent orThrow() {
    if (this instanceof StoredEvent event) {
      return event;
    }
    throw new StoreException("there is no event: " + this);
  }
}
