package io.varve.statemachine;

import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The logs of a store beside the default one, as this node has applied them. Nothing is kept in
 * memory for a log that nobody reads. Thread-safe.
 */
public interface Logs {

  /** The log of a name, also if it was dropped. */
  Optional<LogEntry> find(String name);

  /**
   * The logs that are not dropped, by name; without Varve's own.
   *
   * @param prefix only names that begin with this
   * @param after only names greater than this
   */
  List<LogEntry> list(String prefix, String after, int most);

  /** How many there are that are not dropped, without Varve's own. */
  long count();

  /** About how many bytes a log's events take, in the store's files and memory. */
  long bytes(LogEntry log);

  /** Reads one. Once it is dropped, the reader throws {@link LogDroppedException}. */
  LogReader reader(LogEntry log);

  /**
   * The names of those that have moved or were dropped after an entry of the Raft log.
   *
   * @return empty if that is not remembered any more: any may have
   */
  Optional<Set<String>> changedAfter(long index);
}
