package io.varve.client.commands;

import io.varve.client.OverloadedException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/**
 * Runs {@code handle()} on the application's executor or a process-wide pool. Handlers may block on
 * reads, so they must not run on the client's network threads. Thread-safe.
 */
final class CommandThreads {

  /**
   * More threads would help blocking handlers but slow the others: with 64, a command took 10%
   * longer on two cores.
   */
  static final int MAX_THREADS = 16;

  /** The queue capacity; further commands are rejected. */
  static final int MAX_WAITING = 16_384;

  private static final AtomicInteger NUMBERS = new AtomicInteger();

  private final Executor executor;

  /** Without an executor, uses the shared pool, which starts on first use. */
  CommandThreads(Optional<Executor> executor) {
    this.executor = executor.orElseGet(CommandThreads::shared);
  }

  /**
   * Runs work on the executor. Fails with {@link OverloadedException} if the executor rejects it.
   */
  <T> CompletableFuture<T> submit(Supplier<T> work) {
    CompletableFuture<T> done = new CompletableFuture<>();
    try {
      executor.execute(() -> {
        try {
          done.complete(work.get());
        } catch (Throwable failure) {
          done.completeExceptionally(failure);
        }
      });
      return done;
    } catch (RejectedExecutionException full) {
      return CompletableFuture.failedFuture(
          new OverloadedException(
              "the command executor rejected the command: " + full.getMessage(), Duration.ZERO));
    }
  }

  private static Executor shared() {
    return Holder.SHARED;
  }

  /** Creates the shared pool lazily. Idle threads exit. */
  private static final class Holder {
    static final Executor SHARED = start();

    private static Executor start() {
      ThreadPoolExecutor threads =
          new ThreadPoolExecutor(
              MAX_THREADS,
              MAX_THREADS,
              10,
              TimeUnit.SECONDS,
              new LinkedBlockingQueue<>(MAX_WAITING),
              task -> {
                Thread thread = new Thread(task, "varve-command-" + NUMBERS.incrementAndGet());
                thread.setDaemon(true);
                return thread;
              });
      threads.allowCoreThreadTimeOut(true);
      return threads;
    }
  }
}
