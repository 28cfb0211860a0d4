package io.varve.client.projections;

/**
 * Work that a checkpoint store runs inside its transaction.
 *
 * @param <T> the transaction type
 */
@FunctionalInterface
public interface TransactionalWork<T> {

  /**
   * Runs the work.
   *
   * @throws Exception on failure; the store rolls back and rethrows the exception
   */
  void run(T transaction) throws Exception;
}
