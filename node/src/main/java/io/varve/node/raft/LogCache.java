package io.varve.node.raft;

import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.raftlog.RaftLog;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the part of the Raft log that a node has in its heap within its limit, until it is closed.
 *
 * <p>While a follower or the store is behind, Ratis drops one file's entries for each file that it
 * begins or reads, and often those that it needs next. So the cache would grow with the log.
 */
final class LogCache implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LogCache.class);

  private static final long INTERVAL_MILLIS = 200;

  /** More files than are written or read in an interval. */
  private static final int FILES_AT_A_TIME = 8;

  private final ScheduledExecutorService timer =
      Executors.newSingleThreadScheduledExecutor(
          task -> {
            Thread thread = new Thread(task, "varve-log-cache");
            thread.setDaemon(true);
            return thread;
          });

  LogCache(RaftLog log) {
    var unused =
        timer.scheduleWithFixedDelay(() -> trim(log), 0, INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
  }

  private static void trim(RaftLog log) {
    try {
      for (int file = 0; file < FILES_AT_A_TIME; file++) {
        RatisInternals.evictCache(log);
      }
    } catch (IllegalStateException e) {
      LOG.debug("the log's cache was not trimmed", e);
    }
  }

  @Override
  public void close() {
    timer.shutdown();
  }
}
