package io.varve.client.projections;

import io.varve.client.ErasureNotice;

/**
 * Drops what a projection keeps of erased events.
 *
 * @param <T> the transaction of the projection's store
 */
@FunctionalInterface
public interface ErasureHandler<T> {
  /**
   * Drops it.
   *
   * @param transaction see {@link TransactionalHandler}
   * @throws Exception if it could not be done: it is tried again, and then its source is parked
   */
  void onErased(ErasureNotice notice, T transaction) throws Exception;
}
