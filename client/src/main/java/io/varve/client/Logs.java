package io.varve.client;

import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The logs of a cluster. Thread-safe. Every call may be repeated, and fails with a {@link
 * VarveException}. All but {@link #describeAsync} and {@link #watch} wait for their answers.
 */
public interface Logs {

  /**
   * Makes logs; those that exist stay as they are.
   *
   * @param names each 1 to 128 characters of {@code A-Za-z0-9._-}, not beginning with {@code _}
   * @return those that this call has made; after a lost answer, fewer
   * @throws FailedPreconditionException if one of them was dropped, or format level 4 is not active
   */
  List<String> create(Collection<String> names);

  /** Makes one log, and returns whether this call has made it. As {@link #create(Collection)}. */
  default boolean create(String name) {
    return !create(List.of(name)).isEmpty();
  }

  /**
   * The logs that this client may use and whose names begin with a prefix, by name; empty = all.
   */
  List<LogDescription> list(String prefix);

  /** One log; empty if there is none of this name, or this client may not use it. */
  Optional<LogDescription> describe(String name);

  /** The same, without waiting. */
  CompletableFuture<Optional<LogDescription>> describeAsync(String name);

  /**
   * Ends a log for good. Its events are gone for every reader, and its name is never used again.
   *
   * @throws LogNotFoundException if there never was one of this name
   */
  void drop(String name);

  /**
   * Follows the logs that this client may use and whose names begin with a prefix, later ones too.
   * The caller closes the watch.
   */
  LogWatch watch(String prefix);
}
