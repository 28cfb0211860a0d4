package io.varve.statemachine;

/** What a log has at a position. An erased event is a {@link StoredEvent} still. */
public sealed interface Lookup permits StoredEvent, Lookup.Missing {

  /** Why there is no event. */
  enum Missing implements Lookup {
    /** The position is 0, or after the head. */
    OUTSIDE_THE_LOG,
    /** It has expired. */
    EXPIRED
  }

  /**
   * The event, for a caller that knows it to be there.
   *
   * @throws StoreException if it is not
   */
  default StoredEvent orThrow() {
    if (this instanceof StoredEvent event) {
      return event;
    }
    throw new StoreException("there is no event: " + this);
  }
}
