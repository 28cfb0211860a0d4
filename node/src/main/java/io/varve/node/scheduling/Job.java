package io.varve.node.scheduling;

import com.google.common.util.concurrent.Uninterruptibles;
import io.varve.statemachine.LogClosedException;
import java.time.Duration;
import java.util.concurrent.CancellationException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * A repeating background task on its own thread, so that a long one never delays another. An
 * exception is logged, and the task runs again. Thread-safe.
 */
public final class Job implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(Job.class);
  private static final Duration JOIN_TIMEOUT = Duration.ofSeconds(10);

  private final String name;
  private final Time time;
  private volatile @Nullable Thread thread;
  private volatile boolean stopped;

  /** Creates a job that has not started; its thread is called {@code varve-NAME}. */
  public Job(String name, Time time) {
    this.name = name;
    this.time = time;
  }

  /** Starts the job: runs a task now, and then with a fixed delay. */
  public void every(Duration delay, Runnable task) {
    repeat(
        delay,
        () -> {
          task.run();
          return delay;
        });
  }

  /**
   * Starts the job: runs a task now, and again after the delay that it returns.
   *
   * @param retryDelay the delay after an exception
   */
  public void repeat(Duration retryDelay, Supplier<Duration> task) {
    Thread started = new Thread(() -> run(retryDelay, task), "varve-" + name);
    started.setDaemon(true);
    thread = started;
    started.start();
  }

  private void run(Duration retryDelay, Supplier<Duration> task) {
    for (Duration delay = Duration.ZERO; !stopped; ) {
      try {
        sleep(delay);
        delay = task.get();
      } catch (RuntimeException e) {
        // The store is closed while a snapshot replaces it.
        LOG.atLevel(stopped || e instanceof LogClosedException ? Level.DEBUG : Level.ERROR)
            .setCause(e)
            .log("background job {} failed", name);
        delay = retryDelay;
      }
    }
  }

  /** The time on this job's clock. */
  public long nanoTime() {
    return time.nanoTime();
  }

  /**
   * Sleeps on this job's clock. Only the job's own task may call this.
   *
   * @throws CancellationException if the job is stopped
   */
  public void sleep(Duration duration) {
    long deadline = nanoTime() + duration.toNanos();
    while (!stopped && deadline - nanoTime() > 0) {
      // Only close() interrupts, after it has stopped the job; a stray flag would make this spin.
      var _ = Thread.interrupted();
      time.parkUntil(deadline);
    }
    if (stopped) {
      throw new CancellationException(name + " is stopped");
    }
  }

  public boolean isStopped() {
    return stopped;
  }

  /** Ends the job at its next sleep. Does not interrupt it, which would close its file channels. */
  public void stop() {
    stopped = true;
    LockSupport.unpark(thread);
  }

  /** Waits up to 10 s for a stopped job to end. */
  public void join() {
    if (thread != null) {
      Uninterruptibles.joinUninterruptibly(thread, JOIN_TIMEOUT);
    }
  }

  /** Stops, interrupts and joins the job. */
  @Override
  public void close() {
    stop();
    if (thread != null) {
      thread.interrupt();
    }
    join();
  }
}
