package io.varve.node.raft;

import io.varve.node.scheduling.Job;
import io.varve.node.scheduling.Time;
import java.time.Duration;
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

  private static final Duration INTERVAL = Duration.ofMillis(200);

  /** More files than are written or read in an interval. */
  private static final int FILES_AT_A_TIME = 8;

  private final Job job = new Job("log-cache", Time.SYSTEM);

  LogCache(RaftLog log) {
    job.every(INTERVAL, () -> trim(log));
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
    job.stop();
  }
}
