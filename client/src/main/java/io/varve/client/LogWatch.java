package io.varve.client;

import java.util.List;

/**
 * Tells which logs of a prefix have moved, over one stream, whatever node serves it. Keeps the
 * newest word of each log until it is taken. Thread-safe.
 */
public interface LogWatch extends AutoCloseable {
  /**
   * What has happened since the last call.
   *
   * @param moved logs that are new to this watch or have another head; at first, all of them
   * @param dropped names of logs that this watch has known, and that are gone
   */
  record Changes(List<LogDescription> moved, List<String> dropped) {
    public Changes {
      moved = List.copyOf(moved);
      dropped = List.copyOf(dropped);
    }
  }

  /**
   * Waits until something has happened. A cluster that is away is waited for.
   *
   * @throws VarveException if the watch has ended: {@link ClientClosedException} once it is closed
   */
  Changes next() throws InterruptedException;

  @Override
  void close();
}
