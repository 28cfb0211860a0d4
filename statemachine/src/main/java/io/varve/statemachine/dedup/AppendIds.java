package io.varve.statemachine.dedup;

import io.varve.statemachine.store.column.AppendRow;
import java.util.Optional;

/** The writer's index of appends by id. */
public interface AppendIds {

  /** The newest append with an id that starts above {@code after}, which is within the window. */
  Optional<AppendRow> find(long high, long low, long after);

  /** Adds an append that has committed and whose row is staged. */
  void add(AppendRow append);

  /** Called once the entry is written and visible to readers. */
  void published();
}
