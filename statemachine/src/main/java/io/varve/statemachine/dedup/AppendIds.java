package io.varve.statemachine.dedup;

import io.varve.statemachine.store.AppendRow;

/** Where a log's writer finds the first position of an append by its id. */
public interface AppendIds {

  /** 0 if the id is not known. It may be known for a while after it has left the window. */
  long find(long high, long low);

  /** An append has landed, and its row is staged. */
  void add(AppendRow append);

  /** The entry is written, and readers see it. */
  void published();
}
