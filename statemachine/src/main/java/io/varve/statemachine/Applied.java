package io.varve.statemachine;

import java.util.List;

/** What a command came to. */
public sealed interface Applied {

  /** Of a batch of appends: one outcome for each, in order. Empty for any other command. */
  default List<Outcome> outcomes() {
    return List.of();
  }

  /** A batch of appends was decided. */
  record Appends(List<Outcome> outcomes) implements Applied {}

  /** A founding or an activation took effect, or had before. */
  record Level(int active) implements Applied {}

  /** Logs were made or dropped; none if all was so already. */
  record LogsChanged(List<String> names) implements Applied {}

  /** Events were erased or removed, or marks; or none was to be. */
  record LetGo() implements Applied {}

  /** The store had the entry already. */
  record Skipped() implements Applied {}
}
