package io.varve.client.aggregates;

import java.util.Optional;

/**
 * Stores snapshots, for example in a table, a file or memory. It need not be reliable: lost
 * snapshots are rebuilt, and exceptions are logged and ignored. Must be thread-safe; may block.
 *
 * @param <S> the state type
 */
public interface SnapshotStore<S> {

  /** The newest snapshot of a source, if there is one. */
  Optional<Snapshot<S>> load(String source) throws Exception;

  /** Saves a source's snapshot, replacing the previous one. */
  void save(String source, Snapshot<S> snapshot) throws Exception;

  /**
   * Deletes a source's snapshot, after an erasure. Unless overridden it throws, which is logged.
   */
  default void delete(String source) throws Exception {
    throw new UnsupportedOperationException(getClass().getName() + " does not override delete");
  }

  /**
   * Returns the store for one log's snapshots; empty, by default, if this store cannot keep logs
   * apart. {@link Aggregates#forLog} requires it.
   */
  default Optional<SnapshotStore<S>> forLog(String log) {
    return Optional.empty();
  }
}
