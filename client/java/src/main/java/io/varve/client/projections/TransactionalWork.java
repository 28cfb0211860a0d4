package io.varve.client.projections;

/**
 * Work that a checkpoint store runs inside its transaction.
 *
 * <p>If it throws, only what the transaction can roll back is undone. A store without transactions
 * undoes nothing. On MySQL, MariaDB and H2, a DDL statement commits itself and the statements
 * before it, so there only a switch-over may run DDL. Write such work so that it can be repeated.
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
