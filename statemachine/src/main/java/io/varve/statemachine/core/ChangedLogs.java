package io.varve.statemachine.core;

import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Collects the names of changed logs for one background job. Thread-safe. */
final class ChangedLogs {
  /** Null until it is first taken. */
  private @Nullable Set<String> names;

  synchronized void add(List<String> changed) {
    if (names != null) {
      names.addAll(changed);
    }
  }

  synchronized Optional<Set<String>> take() {
    Optional<Set<String>> taken = Optional.ofNullable(names);
    names = new HashSet<>();
    return taken;
  }
}
