package io.varve.client.localfirst;

import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs listeners on the application's executor or on a dedicated thread. Thread-safe. */
final class ListenerThread implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ListenerThread.class);

  private final Executor executor;
  private final Optional<ExecutorService> own;

  /** Uses a dedicated thread if {@code executor} is empty. */
  ListenerThread(Optional<Executor> executor, ThreadFactory threads) {
    this.own =
        executor.isPresent()
            ? Optional.empty()
            : Optional.of(Executors.newSingleThreadExecutor(threads));
    this.executor = executor.orElseGet(own::orElseThrow);
  }

  /** Runs a task asynchronously and logs any exception. */
  void run(Runnable notification) {
    try {
      executor.execute(() -> {
        try {
          notification.run();
        } catch (RuntimeException e) {
          LOG.error("a listener failed", e);
        }
      });
    } catch (RejectedExecutionException e) {
      LOG.debug("listener notification dropped: the executor was shut down", e);
    }
  }

  /** Stops the dedicated thread after its queued tasks. An application's executor keeps running. */
  @Override
  public void close() {
    own.ifPresent(ExecutorService::shutdown);
  }
}
