package io.varve.client;

import java.util.Iterator;
import java.util.stream.Stream;

/**
 * A listing that is fetched lazily, with at most two pages in memory.
 *
 * <p>Consume it once, from one thread at a time, and close it, preferably with try-with-resources.
 * It closes itself after the last entry. Iteration throws {@link VarveException} if a page request
 * is rejected or times out, and {@link IllegalStateException} after {@link #close()}.
 *
 * @param <T> the entry type
 */
public interface Paged<T> extends Iterable<T>, AutoCloseable {

  /**
   * The entries.
   *
   * @throws IllegalStateException if {@code iterator()} or {@code stream()} was called before
   */
  @Override
  Iterator<T> iterator();

  /**
   * The entries as a sequential, ordered stream; closing it closes this.
   *
   * @throws IllegalStateException if {@code iterator()} or {@code stream()} was called before
   */
  Stream<T> stream();

  /**
   * Returns the head at which the first page was read; no page is older. Blocks until the first
   * page arrives.
   *
   * @throws VarveException if the request is rejected or times out
   */
  long asOf();

  /** Ends the listing and releases its resources. Idempotent; may be called from any thread. */
  @Override
  void close();
}
