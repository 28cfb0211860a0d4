package io.varve.client;

import java.util.List;

/**
 * Watches the heads of all logs with a name prefix, over one stream to any node. Keeps only the
 * latest unread change per log. Thread-safe.
 */
public interface LogWatch extends AutoCloseable {
  /**
   * The changes since the previous call.
   *
   * @param moved logs that are new to this watch or whose head or {@link LogDescription#movedTo}
   *     changed; initially all logs
   * @param dropped the names of previously seen logs that no longer exist
   */
  record Changes(List<LogDescription> moved, List<String> dropped) {
    public Changes {
      moved = List.copyOf(moved);
      dropped = List.copyOf(dropped);
    }
  }

  /**
   * Blocks until there are changes, also while the cluster is unavailable.
   *
   * @throws VarveException if the watch has ended; {@link ClientClosedException} if it was closed
   */
  Changes next() throws InterruptedException;

  @Override
  void close();
}
