package io.varve.client.internal.projections.time;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Updates a value for metrics when they are requested, since a runner that has ended has no thread
 * to poll it. At most one read runs at a time, so a hanging node or database uses one thread.
 * Thread-safe.
 */
public final class OnDemandRead {
  private static final Logger LOG = LoggerFactory.getLogger(OnDemandRead.class);
  private static final Duration MAX_AGE = Duration.ofSeconds(1);
  private static final Duration MAX_WAIT = Duration.ofMillis(250);

  private record Attempt(CompletableFuture<Void> ended, long startedNanos) {}

  private final Clock clock;
  private final Runnable read;

  /** Guarded by this. */
  private Attempt latest;

  /** The read stores its result itself. If it fails, the earlier result stays. */
  public OnDemandRead(Clock clock, Runnable read) {
    this.clock = clock;
    this.read = read;
    this.latest =
        new Attempt(CompletableFuture.completedFuture(null), clock.nanoTime() - MAX_AGE.toNanos());
  }

  /** Starts the reads that are due, and waits briefly for their results. */
  public static void refresh(OnDemandRead... reads) {
    List.of(reads).forEach(OnDemandRead::startIfDue);
    List.of(reads).forEach(OnDemandRead::await);
  }

  private synchronized void startIfDue() {
    long now = clock.nanoTime();
    if (latest.ended.isDone() && now - latest.startedNanos >= MAX_AGE.toNanos()) {
      latest =
          new Attempt(
              CompletableFuture.runAsync(
                  read, task -> clock.newThread("varve-projection-metrics", task).start()),
              now);
    }
  }

  private synchronized Attempt latest() {
    return latest;
  }

  private void await() {
    Attempt attempt = latest();
    try {
      clock.get(attempt.ended, attempt.startedNanos + MAX_WAIT.toNanos() - clock.nanoTime());
    } catch (ExecutionException | TimeoutException e) {
      LOG.debug("the metrics of a projection use an earlier head or checkpoint", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
