package io.varve.node.leader;

import io.varve.statemachine.LogCatalog;
import java.util.HashSet;
import java.util.Iterator;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/** The logs that a job must read again. A failed read loses none of them. Not thread-safe. */
public final class StaleLogs {
  private final LogCatalog logs;
  private final Set<String> stale = new HashSet<>();
  private boolean allStale;

  public StaleLogs(LogCatalog logs) {
    this.logs = logs;
  }

  public void add(String log) {
    stale.add(log);
  }

  /**
   * Passes every stale log to {@code read}.
   *
   * @param changed empty if any log may have changed
   * @param known the logs that the job tracks, which may no longer exist
   */
  public void refresh(Optional<Set<String>> changed, Set<String> known, Consumer<String> read) {
    changed.ifPresentOrElse(stale::addAll, () -> allStale = true);
    if (allStale) {
      stale.addAll(known);
      logs.all().forEach(log -> stale.add(log.name()));
      allStale = false;
    }
    for (Iterator<String> names = stale.iterator(); names.hasNext(); names.remove()) {
      read.accept(names.next());
    }
  }
}
