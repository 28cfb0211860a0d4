package io.varve.client;

import java.time.Duration;
import java.util.Iterator;
import java.util.Optional;

/**
 * A subscription consumed by blocking iteration. Consume it once, from one thread at a time. A slow
 * consumer applies backpressure, so only a few batches are in memory.
 *
 * <p>Iteration ends normally only after {@link #close()}. It throws {@link VarveException} if the
 * subscription fails permanently.
 */
public interface SubscriptionStream extends Iterable<SubscriptionItem>, AutoCloseable {

  /**
   * The items. {@code hasNext()} waits for the next one.
   *
   * @throws IllegalStateException if it was called before
   */
  @Override
  Iterator<SubscriptionItem> iterator();

  /**
   * Returns the next item, or empty on timeout or after closing. May be mixed with the iterator.
   *
   * @throws VarveException if the subscription has failed permanently
   */
  Optional<SubscriptionItem> poll(Duration timeout);

  /** Ends the subscription. Idempotent; may be called from any thread and wakes the consumer. */
  @Override
  void close();
}
