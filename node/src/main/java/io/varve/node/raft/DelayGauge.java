package io.varve.node.raft;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;

/**
 * Measures how long operations take, including one that never ends. It times one at a time, which
 * is enough for operations that complete in order. Thread-safe.
 */
final class DelayGauge {
  private final LongSupplier nanoTime;
  private boolean running;
  private long startNanos;
  private long totalNanos;
  private double totalSquaredNanos;
  private boolean finished;

  DelayGauge(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  /** Times an operation that has just started, unless another is being timed. */
  void track(CompletableFuture<?> operation) {
    synchronized (this) {
      if (running) {
        return;
      }
      running = true;
      startNanos = nanoTime.getAsLong();
    }
    var unused = operation.whenComplete((result, failure) -> finish());
  }

  private synchronized void finish() {
    long nanos = age().toNanos();
    totalNanos += nanos;
    totalSquaredNanos += (double) nanos * nanos;
    finished = true;
    running = false;
  }

  /** How long the operation being timed has run; zero if there is none. */
  synchronized Duration age() {
    return Duration.ofNanos(running ? nanoTime.getAsLong() - startNanos : 0);
  }

  /**
   * The mean duration of the operations that ended since the last call, or the running one's age if
   * that is longer. Empty if there was no operation. The mean is weighted by duration, because more
   * callers arrive during a long operation.
   */
  synchronized Optional<Duration> sample() {
    if (!finished && !running) {
      return Optional.empty();
    }
    long mean = Math.round(totalSquaredNanos / Math.max(1, totalNanos));
    totalNanos = 0;
    totalSquaredNanos = 0;
    finished = false;
    return Optional.of(Duration.ofNanos(Math.max(mean, age().toNanos())));
  }
}
