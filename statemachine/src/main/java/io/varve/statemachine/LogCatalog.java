package io.varve.statemachine;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * A store's logs, as this node has applied them. A log that is not being read takes no memory here.
 * Thread-safe.
 */
public interface LogCatalog {

  /** Finds a log by name, even if it was dropped. The empty name selects the default log. */
  Optional<CatalogEntry> find(String name);

  /** The reader of a log that this cluster serves, which may be a system log. */
  default Optional<LogReader> readable(String name) {
    return find(name).filter(CatalogEntry::isReadable).map(this::reader);
  }

  /** The reader of the default log, which also holds the cluster's system records. */
  LogReader defaultLog();

  /**
   * Lists logs in name order, except system logs.
   *
   * @param prefix only names that start with this
   * @param after only names greater than this
   */
  List<CatalogEntry> list(String prefix, String after, int max, Predicate<CatalogEntry> filter);

  /** Lists the readable logs. */
  default List<CatalogEntry> list(String prefix, String after, int max) {
    return list(prefix, after, max, CatalogEntry::isReadable);
  }

  /** Lists all readable logs. */
  default List<CatalogEntry> all() {
    return list("", "", Integer.MAX_VALUE);
  }

  /** The number of readable logs, except system logs and the default log. */
  long count();

  /** About how many bytes a log's events take, in the store's files and memory. */
  long bytes(CatalogEntry log);

  /**
   * Returns a log's reader, which throws {@link LogGoneException} once the log is dropped or has
   * moved.
   */
  LogReader reader(CatalogEntry log);

  /**
   * The names of the logs that changed or were dropped after a Raft index.
   *
   * @return empty if the index is too old to know, in which case any log may have changed
   */
  Optional<Set<String>> changedAfter(long index);

  /**
   * Returns the logs whose timers may have changed since the last call. For one caller only.
   *
   * @return empty on the first call after the store was opened or replaced
   */
  Optional<Set<String>> takeTimerChanges();

  /** Like {@link #takeTimerChanges}, for field indexes and their counts. */
  Optional<Set<String>> takeIndexChanges();

  /** A number that changes whenever a log's move state does, or a log is dropped. Cheap. */
  long moveEpoch();

  /** Reads a log's rows, whatever its state. The image is valid only during the call. */
  <T> T readImage(CatalogEntry log, Function<LogImage, T> read);
}
