package io.varve.cli.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import com.google.common.util.concurrent.Uninterruptibles;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Keeps a hung disk or a full pipe from blocking the threads that log. A caller waits for its line
 * unless the output is stuck, so that a process which halts still explains why; Logback's {@code
 * AsyncAppender} would lose that line. Thread-safe.
 */
final class TimeoutAppender extends UnsynchronizedAppenderBase<ILoggingEvent> {
  static final int MAX_QUEUED = 1_024;

  /** Below the election timeout. */
  private static final long TIMEOUT_MILLIS = 500;

  private final Appender<ILoggingEvent> output;
  private final AtomicLong dropped = new AtomicLong();
  private final ThreadPoolExecutor writer =
      new ThreadPoolExecutor(
          1,
          1,
          0,
          TimeUnit.SECONDS,
          new ArrayBlockingQueue<>(MAX_QUEUED),
          task -> {
            Thread thread = new Thread(task, "varve-log-writer");
            thread.setDaemon(true);
            return thread;
          });

  /** The last line that timed out. Nobody waits until it is written. */
  private volatile CompletableFuture<Void> overdue = CompletableFuture.completedFuture(null);

  TimeoutAppender(Appender<ILoggingEvent> output) {
    this.output = output;
  }

  Appender<ILoggingEvent> output() {
    return output;
  }

  @Override
  protected void append(ILoggingEvent event) {
    event.prepareForDeferredProcessing();
    CompletableFuture<Void> written;
    try {
      written = CompletableFuture.runAsync(() -> write(event), writer);
    } catch (RejectedExecutionException full) {
      dropped.incrementAndGet();
      return;
    }
    if (overdue.isDone()) {
      try {
        Uninterruptibles.getUninterruptibly(written, TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
      } catch (TimeoutException e) {
        overdue = written;
      } catch (ExecutionException e) {
        addError("cannot write a log line", e);
      }
    }
  }

  private void write(ILoggingEvent event) {
    output.doAppend(event);
    long count = writer.getQueue().isEmpty() ? dropped.getAndSet(0) : 0;
    if (count > 0) {
      String name = TimeoutAppender.class.getName();
      String message = "dropped " + count + " log lines while the output was blocked";
      LoggerContext loggers = (LoggerContext) getContext();
      output.doAppend(
          new LoggingEvent(name, loggers.getLogger(name), Level.WARN, message, null, null));
    }
  }
}
