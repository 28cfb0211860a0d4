package io.varve.statemachine;

import java.util.List;

/** The result of applying a command. */
public sealed interface Applied {

  /** One outcome per append of a batch, in order. Empty for any other command. */
  default List<Outcome> outcomes() {
    return List.of();
  }

  /** A batch of appends was decided. */
  record Appends(List<Outcome> outcomes) implements Applied {}

  /** A founding or activation took effect, now or earlier. */
  record Level(int active) implements Applied {}

  /** Logs were created or dropped. The list is empty if nothing changed. */
  record LogsChanged(List<String> names) implements Applied {}

  /** An erasure, expiry or removal of marks was applied, possibly without effect. */
  record LetGo() implements Applied {}

  /** The entry had already been applied. */
  record Skipped() implements Applied {}
}
