package io.varve.node.raft;

import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.raftlog.RaftLog;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Periodically evicts segments to keep the Raft log's heap cache within its limit.
 *
 * <p>While a follower or the store lags, Ratis evicts just one segment for each that it creates or
 * loads, often the one it needs next. The cache would grow with the log.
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
      LOG.debug("cannot evict from the Raft log cache", e);
    }
  }

  @Override
  public void close() {
    timer.shutdown();
  }
}
