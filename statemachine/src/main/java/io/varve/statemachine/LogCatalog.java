package io.varve.statemachine;

import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * A store's non-default logs, as this node has applied them. A log that is not being read takes no
 * memory here. Thread-safe.
 */
public interface LogCatalog {

  /** Finds a log by name, even if it was dropped. */
  Optional<CatalogEntry> find(String name);

  /**
   * Lists logs in name order, except dropped and system logs.
   *
   * @param prefix only names that start with this
   * @param after only names greater than this
   */
  List<CatalogEntry> list(String prefix, String after, int max);

  /** The number of logs, except dropped and system logs. */
  long count();

  /** About how many bytes a log's events take, in the store's files and memory. */
  long bytes(CatalogEntry log);

  /** Returns a log's reader, which throws {@link LogDroppedException} once the log is dropped. */
  LogReader reader(CatalogEntry log);

  /**
   * The names of the logs that changed or were dropped after a Raft index.
   *
   * @return empty if the index is too old to know, in which case any log may have changed
   */
  Optional<Set<String>> changedAfter(long index);
}
