package io.varve.statemachine.dedup;

import io.varve.statemachine.store.column.AppendRow;

/** The writer's index from append id to first position. */
public interface AppendIds {

  /**
   * The first position of an id's newest append. If that is not above {@code after}, the result may
   * be 0 instead.
   */
  long find(long high, long low, long after);

  /** The number of ids in memory. */
  int size();

  /** Adds an append that has committed and whose row is staged. */
  void add(AppendRow append);

  /** Called once the entry is written and visible to readers. */
  void published();
}
