package io.varve.statemachine.store.index;

/** The writer's cache entry for a source or label, each of which has a posting list. */
public abstract class ListEntry extends SecondChanceMap.Value {
  /**
   * The number of the list's latest tail in its {@link ListColumn}; −1 = none. A reference would
   * keep the tail in memory after it was written.
   */
  long tail = -1;
}
