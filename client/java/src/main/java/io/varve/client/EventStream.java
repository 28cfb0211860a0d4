package io.varve.client;

import java.util.Iterator;
import java.util.stream.Stream;

/**
 * The events of one read, in order. They are fetched lazily, so only a few batches are in memory.
 *
 * <p>Consume the stream once, from one thread at a time, and close it, preferably with
 * try-with-resources. It closes itself after the last event. If the node fails, the read resumes on
 * another node without gaps or duplicates and still ends at the same head.
 *
 * <p>Iteration throws {@link VarveException} if the read is rejected or makes no progress within
 * its deadline, and {@link IllegalStateException} after {@link #close()}.
 */
public interface EventStream extends Iterable<Event>, AutoCloseable {

  /**
   * The events.
   *
   * @throws IllegalStateException if {@code iterator()} or {@code stream()} was called before
   */
  @Override
  Iterator<Event> iterator();

  /**
   * The events as a sequential, ordered stream; closing it closes this.
   *
   * @throws IllegalStateException if {@code iterator()} or {@code stream()} was called before
   */
  Stream<Event> stream();

  /**
   * Returns the head at which the read is served; later events are excluded. Blocks until the first
   * response.
   *
   * @throws VarveException if the read is rejected or times out
   */
  long head();

  /** Ends the read and releases its resources. Idempotent; may be called from any thread. */
  @Override
  void close();
}
