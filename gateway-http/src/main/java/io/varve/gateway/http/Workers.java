package io.varve.gateway.http;

import java.time.Duration;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/**
 * A bounded thread pool for work that must not run on an event loop, such as parsing bodies and
 * blocking reads. Rejects tasks when its queue is full. Thread-safe.
 */
public final class Workers implements AutoCloseable {
  /** The thread count for work that only computes, which leaves processors to the event loops. */
  public static final int HALF_THE_PROCESSORS =
      Math.max(1, Runtime.getRuntime().availableProcessors() / 2);

  private static final Duration RETRY = Duration.ofSeconds(1);
  private static final long IDLE_SECONDS = 30;

  private final String what;
  private final ThreadPoolExecutor threads;

  /**
   * Creates a pool.
   *
   * @param name the thread name prefix
   * @param what describes the work in overload errors
   * @param count the maximum number of threads
   * @param queue the queue capacity
   */
  public Workers(String name, String what, int count, int queue) {
    this.what = what;
    AtomicInteger number = new AtomicInteger();
    this.threads =
        new ThreadPoolExecutor(
            count,
            count,
            IDLE_SECONDS,
            TimeUnit.SECONDS,
            new ArrayBlockingQueue<>(queue),
            task -> {
              Thread thread = new Thread(task, name + "-" + number.incrementAndGet());
              thread.setDaemon(true);
              return thread;
            });
    threads.allowCoreThreadTimeOut(true);
  }

  /** Submits a task. The future fails with the task's exception, or with {@code OVERLOADED}. */
  public <T> CompletableFuture<T> run(Supplier<T> task) {
    try {
      return CompletableFuture.supplyAsync(task, threads);
    } catch (RejectedExecutionException e) {
      return CompletableFuture.failedFuture(
          new ProblemException(
              threads.isShutdown()
                  ? Problem.of(ProblemCode.UNAVAILABLE, "the gateway is stopping").retryAfter(RETRY)
                  : Problem.of(ProblemCode.OVERLOADED, "too many " + what + " are waiting")
                      .retryAfter(RETRY)));
    }
  }

  /** Interrupts running tasks without waiting for them. */
  @Override
  public void close() {
    threads.shutdownNow();
  }
}
