package io.varve.client.commands;

import io.varve.client.OverloadedException;
import io.varve.client.Tracing;
import io.varve.client.UnavailableException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinWorkerThread;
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
    try {
      return submit(executor, work);
    } catch (RejectedExecutionException full) {
      return CompletableFuture.failedFuture(
          new OverloadedException(
              "the command executor rejected the command: " + full.getMessage(), Duration.ZERO));
    }
  }

  /**
   * Runs work on this thread, or, from a {@code ForkJoinPool} worker, on the shared pool while
   * waiting for it. Exceptions propagate.
   *
   * @throws OverloadedException if the shared pool is full
   */
  static <T> T call(Tracing tracing, Supplier<T> work) {
    if (!(Thread.currentThread() instanceof ForkJoinWorkerThread)) {
      return work.get();
    }
    // A worker that blocks in handle() may run other tasks meanwhile, and an unrelated command
    // among them would join this one's append.
    try {
      Tracing.Captured context = tracing.capture();
      return await(submit(shared(), () -> context.call(work)));
    } catch (RejectedExecutionException full) {
      throw new OverloadedException("too many commands are being handled", Duration.ZERO);
    }
  }

  private static <T> CompletableFuture<T> submit(Executor executor, Supplier<T> work) {
    CompletableFuture<T> done = new CompletableFuture<>();
    executor.execute(
        () -> {
          try {
            done.complete(work.get());
          } catch (Throwable failure) {
            done.completeExceptionally(failure);
          }
        });
    return done;
  }

  private static <T> T await(CompletableFuture<T> done) {
    try {
      return done.get();
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new UnavailableException("interrupted while handle() was running", interrupted);
    } catch (ExecutionException failed) {
      if (failed.getCause() instanceof RuntimeException unchecked) {
        throw unchecked;
      }
      if (failed.getCause() instanceof Error error) {
        throw error;
      }
      throw new IllegalStateException(failed.getCause());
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
