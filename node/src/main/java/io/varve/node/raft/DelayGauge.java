package io.varve.node.raft;

import io.varve.node.scheduling.Time;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Measures how long operations take, including one that never ends. It times one at a time, and
 * then the newest that started meanwhile, which is enough for operations that complete in order.
 * Thread-safe.
 */
final class DelayGauge {
  private record Operation(CompletableFuture<?> done, long startNanos) {}

  private final Time time;
  private @Nullable Operation running;
  private @Nullable Operation next;
  private long totalNanos;
  private double totalSquaredNanos;
  private boolean finished;

  DelayGauge(Time time) {
    this.time = time;
  }

  /** Notes an operation that has just started. */
  synchronized void track(CompletableFuture<?> operation) {
    next = new Operation(operation, time.nanoTime());
    if (running == null) {
      timeNext();
    }
  }

  private void timeNext() {
    Operation operation = next;
    next = null;
    running = operation;
    if (operation != null) {
      var _ = operation.done().whenComplete((result, failure) -> finish());
    }
  }

  private synchronized void finish() {
    long nanos = age().toNanos();
    totalNanos += nanos;
    totalSquaredNanos += (double) nanos * nanos;
    finished = true;
    if (next != null && next.done().isDone()) {
      next = null;
    }
    timeNext();
  }

  /** How long the operation being timed has run; zero if there is none. */
  synchronized Duration age() {
    return Duration.ofNanos(running == null ? 0 : time.nanoTime() - running.startNanos());
  }

  /**
   * The mean duration of the operations that ended since the last call, or the running one's age if
   * that is longer. Empty if there was no operation. The mean is weighted by duration, because more
   * callers arrive during a long operation.
   */
  synchronized Optional<Duration> sample() {
    if (!finished && running == null) {
      return Optional.empty();
    }
    long mean = Math.round(totalSquaredNanos / Math.max(1, totalNanos));
    totalNanos = 0;
    totalSquaredNanos = 0;
    finished = false;
    return Optional.of(Duration.ofNanos(Math.max(mean, age().toNanos())));
  }
}
