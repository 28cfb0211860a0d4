package io.varve.client.internal.retry;

import io.varve.client.DeadlineExceededException;
import io.varve.client.OverloadedException;
import io.varve.client.UnavailableException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts a consumer or projection, retrying while the cluster is unavailable, and keeps the JVM
 * alive until it ends.
 *
 * @param <R> what is started
 */
public final class BackgroundRunner<R> implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(BackgroundRunner.class);
  private static final long RETRY_SECONDS = 1;

  /** The life cycle of what is run. */
  public interface Task<R> {
    /** Starts it; may call the cluster. */
    R start();

    /**
     * Blocks until it has ended, and throws {@link ExecutionException} if it has logged a failure.
     */
    void attend(R running) throws Exception;

    void close(R running);

    /** Whether a start in the background is retried after this failure, as in an outage. */
    default boolean isTransient(RuntimeException failure) {
      return false;
    }
  }

  private final String name;
  private final Task<R> task;
  private final CountDownLatch closed = new CountDownLatch(1);
  private final CompletableFuture<R> started = new CompletableFuture<>();

  /** The name, such as {@code group mailer}, is for the log and the thread. */
  public BackgroundRunner(String name, Task<R> task) {
    this.name = name;
    this.task = task;
  }

  /**
   * Throws a non-retryable error of the first attempt, and passes later ones to {@code onFailure}.
   */
  public void start(Consumer<Throwable> onFailure) {
    tryStart();
    startLater(onFailure);
  }

  /** Like {@link #start}, but makes even the first attempt in the background. */
  public void startLater(Consumer<Throwable> onFailure) {
    Thread thread = new Thread(() -> run(onFailure), "varve-keep-alive-" + name.replace(' ', '-'));
    // The task's threads are daemons, and a worker without a web server has no others.
    thread.setDaemon(false);
    thread.start();
  }

  private void tryStart() {
    R running;
    try {
      running = task.start();
    } catch (UnavailableException | OverloadedException | DeadlineExceededException e) {
      LOG.warn("Cannot start the {}, retrying: {}", name, e.getMessage());
      return;
    }
    synchronized (this) {
      if (!isClosed()) {
        started.complete(running);
        return;
      }
    }
    task.close(running);
  }

  private void run(Consumer<Throwable> onFailure) {
    try {
      while (!started.isDone()) {
        if (closed.await(RETRY_SECONDS, TimeUnit.SECONDS)) {
          return;
        }
        try {
          tryStart();
        } catch (RuntimeException e) {
          if (!task.isTransient(e)) {
            throw e;
          }
          LOG.warn("Cannot start the {}, retrying: {}", name, e.getMessage());
        }
      }
      task.attend(started.join());
    } catch (ExecutionException logged) {
      if (!isClosed()) {
        onFailure.accept(Objects.requireNonNullElse(logged.getCause(), logged));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (Exception e) {
      if (!isClosed()) {
        LOG.error("The {} has failed: {}", name, e.toString());
        onFailure.accept(e);
      }
    }
  }

  /** What has been started; empty while the cluster is unavailable. */
  public Optional<R> current() {
    return Optional.ofNullable(started.getNow(null));
  }

  /** Like {@link #current}, but waits for the start. */
  public Optional<R> await(Duration timeout) {
    return Optional.ofNullable(
        started.copy().completeOnTimeout(null, timeout.toNanos(), TimeUnit.NANOSECONDS).join());
  }

  public boolean isClosed() {
    return closed.getCount() == 0;
  }

  @Override
  public void close() {
    synchronized (this) {
      closed.countDown();
    }
    current().ifPresent(task::close);
  }
}
