package io.varve.client;

import java.time.Duration;
import java.util.List;

/**
 * Manages the field indexes of one log.
 *
 * <p>Thread-safe. Every call blocks, is safe to retry, and throws {@link VarveException} on
 * failure. Changes require format level 7 and the right {@code indexes}.
 */
public interface Indexes {
  /**
   * Creates an index unless it exists. It builds in the background.
   *
   * @throws FailedPreconditionException if its name has another definition
   */
  IndexStatus create(Index index);

  /**
   * Creates the indexes that do not exist, and waits until all are ready.
   *
   * @param timeout how long to wait for the builds; not negative
   * @return their statuses, in the order given
   * @throws DeadlineExceededException after the timeout; the builds continue
   * @throws FailedPreconditionException if a name has another definition, or is dropped meanwhile
   */
  List<IndexStatus> ensure(Duration timeout, Index... indexes);

  /**
   * Lists the indexes in the order of their creation, including those being dropped. Linearizable.
   * Requires the right {@code indexes}, or {@code read} for all sources.
   */
  List<IndexStatus> list();

  /**
   * Drops an index. Its name is free at once, and its values are deleted in the background.
   *
   * @return false if there was no such index, possibly because of an earlier attempt
   */
  boolean drop(String name);

  /**
   * Evaluates a filter on events that are not in the log. The server matches the fields of those
   * whose other labels match, which requires the same rights as {@link #list}.
   */
  Matches match(Filter filter, List<NewEvent> events);

  /**
   * The result of {@link #match}, as ascending indexes into its events.
   *
   * @param unindexable those that do not match, but have a value that an index cannot read
   */
  record Matches(List<Integer> matching, List<Integer> unindexable) {
    public Matches {
      matching = List.copyOf(matching);
      unindexable = List.copyOf(unindexable);
    }
  }
}
