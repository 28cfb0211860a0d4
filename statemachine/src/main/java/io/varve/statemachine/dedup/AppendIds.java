package io.varve.statemachine.dedup;

import io.varve.statemachine.store.column.AppendRow;

/** The writer's index from append id to first position. */
public interface AppendIds {

  /** The first position of an id's append; 0 if unknown. Ids may outlive the window for a while. */
  long find(long high, long low);

  /** Adds an append that has committed and whose row is staged. */
  void add(AppendRow append);

  /** Called once the entry is written and visible to readers. */
  void published();
}
