package io.varve.client.projections;

import io.varve.client.Event;

/**
 * Applies one event inside the transaction that also stores the checkpoint. Called by one thread at
 * a time for each partition of the projection; it may block.
 *
 * @param <T> the transaction: {@link java.sql.Connection} for a {@link JdbcCheckpointStore}
 */
@FunctionalInterface
public interface TransactionalHandler<T> {

  /**
   * Applies an event. Writes through the transaction commit atomically with the checkpoint.
   *
   * @param transaction valid until this method returns; must not be committed, rolled back or
   *     closed
   * @throws Exception on failure; the transaction is rolled back and the event is retried, then its
   *     source is parked
   */
  void handle(Event event, T transaction) throws Exception;
}
