package io.varve.statemachine;

import java.util.List;

/** The result of applying a command. */
public sealed interface ApplyResult {

  /** One outcome per append of a batch, in order. Empty for any other command. */
  default List<AppendOutcome> outcomes() {
    return List.of();
  }

  /** A batch of appends was decided, or timers were fired: one outcome for each open log. */
  record Appends(List<AppendOutcome> outcomes) implements ApplyResult {}

  /** A founding or activation took effect, now or earlier. */
  record Level(int active) implements ApplyResult {}

  /** Logs were created or dropped. The list is empty if nothing changed. */
  record LogsChanged(List<String> names) implements ApplyResult {}

  /** A log has entered another move state. */
  record Moved(String name) implements ApplyResult {}

  /** An erasure, expiry or removal of marks was applied, possibly without effect. */
  record Removed() implements ApplyResult {}

  /** The entry had already been applied. */
  record Skipped() implements ApplyResult {}
}
