package io.varve.node.raft;

import io.varve.node.scheduling.Time;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Coalesces concurrent calls of an asynchronous operation into rounds, one at a time. A caller that
 * arrives during a round waits for the next, since the current result may be too old for it. Failed
 * rounds are retried until each caller's timeout. Thread-safe.
 */
final class SharedRounds<T> {

  private static final long RETRY_MILLIS = 20;

  private final Supplier<CompletableFuture<T>> round;
  private final ScheduledExecutorService timer;
  private final long timeoutNanos;
  private final long roundMillis;

  private List<Waiter<T>> waiting = new ArrayList<>();

  /** The waiters of the current round. */
  private List<Waiter<T>> served = List.of();

  private boolean running;
  private boolean closed;

  private record Waiter<T>(CompletableFuture<T> future, long deadlineNanos) {}

  /**
   * @param round starts the operation
   * @param timer schedules further rounds and retries
   * @param timeout how long failed rounds are retried for a caller
   * @param roundTimeout the time limit of one round
   */
  SharedRounds(
      Supplier<CompletableFuture<T>> round,
      ScheduledExecutorService timer,
      Duration timeout,
      Duration roundTimeout) {
    this.round = round;
    this.timer = timer;
    this.timeoutNanos = timeout.toNanos();
    this.roundMillis = roundTimeout.toMillis();
  }

  /** Returns the result of a round that starts after this call or, on timeout, the last failure. */
  CompletableFuture<T> await() {
    CompletableFuture<T> future = new CompletableFuture<>();
    boolean start;
    synchronized (this) {
      if (closed) {
        return CompletableFuture.failedFuture(new IllegalStateException("the node is closed"));
      }
      waiting.add(new Waiter<>(future, Time.SYSTEM.nanoTime() + timeoutNanos));
      start = !running;
      running = true;
    }
    if (start) {
      runRound();
    }
    return future;
  }

  private void runRound() {
    List<Waiter<T>> now;
    synchronized (this) {
      now = waiting;
      served = now;
      waiting = new ArrayList<>();
      if (now.isEmpty()) {
        running = false;
        return;
      }
    }
    CompletableFuture<T> attempt;
    try {
      attempt = round.get();
    } catch (RuntimeException e) {
      attempt = CompletableFuture.failedFuture(e);
    }
    var _ =
        attempt
            .orTimeout(roundMillis, TimeUnit.MILLISECONDS)
            .whenComplete((result, e) -> {
              if (e == null) {
                // Schedule the next round first: the waiters' callbacks may be slow.
                runRoundLater(0);
                now.forEach(waiter -> waiter.future.complete(result));
              } else {
                retry(now, e);
              }
            });
  }

  private void retry(List<Waiter<T>> failed, Throwable cause) {
    long now = Time.SYSTEM.nanoTime();
    List<Waiter<T>> expired = new ArrayList<>();
    synchronized (this) {
      for (Waiter<T> waiter : failed) {
        (waiter.deadlineNanos - now > 0 && !closed ? waiting : expired).add(waiter);
      }
    }
    runRoundLater(RETRY_MILLIS);
    expired.forEach(waiter -> waiter.future.completeExceptionally(cause));
  }

  private void runRoundLater(long delayMillis) {
    synchronized (this) {
      if (waiting.isEmpty()) {
        running = false;
        return;
      }
    }
    try {
      var _ = timer.schedule(this::runRound, delayMillis, TimeUnit.MILLISECONDS);
    } catch (RejectedExecutionException e) {
      close();
    }
  }

  /** Fails all waiters. */
  void close() {
    List<Waiter<T>> left;
    synchronized (this) {
      closed = true;
      left = new ArrayList<>(waiting);
      left.addAll(served);
      waiting = new ArrayList<>();
      served = List.of();
    }
    IllegalStateException e = new IllegalStateException("the node is closed");
    left.forEach(waiter -> waiter.future.completeExceptionally(e));
  }
}
