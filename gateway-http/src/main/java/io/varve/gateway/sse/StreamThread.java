package io.varve.gateway.sse;

import java.time.Duration;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The single thread that owns shared stream state: sessions, feeds and their members. Any thread
 * may submit tasks, which must not block.
 */
final class StreamThread {
  private static final Logger LOG = LoggerFactory.getLogger(StreamThread.class);

  private final ScheduledThreadPoolExecutor thread =
      new ScheduledThreadPoolExecutor(1, daemon("varve-gateway-streams"));

  StreamThread() {
    thread.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    thread.setRemoveOnCancelPolicy(true);
  }

  static ThreadFactory daemon(String name) {
    return task -> {
      Thread thread = new Thread(task, name);
      thread.setDaemon(true);
      return thread;
    };
  }

  /** Submits a task. Does nothing after {@link #close}. */
  void execute(Runnable task) {
    try {
      thread.execute(guarded(task));
    } catch (RejectedExecutionException closed) {
      LOG.debug("the streams are closed");
    }
  }

  /** Schedules a task. Does nothing after {@link #close}. */
  void later(Runnable task, Duration wait) {
    try {
      var _ = thread.schedule(guarded(task), wait.toNanos(), TimeUnit.NANOSECONDS);
    } catch (RejectedExecutionException closed) {
      LOG.debug("the streams are closed");
    }
  }

  /** Runs a task periodically until {@link #close}. */
  void every(Duration pause, Runnable task) {
    var _ =
        thread.scheduleWithFixedDelay(
            guarded(task), pause.toNanos(), pause.toNanos(), TimeUnit.NANOSECONDS);
  }

  /** Shuts down. Tasks already due still run; delayed ones are dropped. */
  void close() {
    thread.shutdown();
  }

  private static Runnable guarded(Runnable task) {
    return () -> {
      try {
        task.run();
      } catch (RuntimeException | Error fault) {
        LOG.error("unexpected error on the stream thread", fault);
        if (fault instanceof Error error) {
          throw error;
        }
      }
    };
  }
}
