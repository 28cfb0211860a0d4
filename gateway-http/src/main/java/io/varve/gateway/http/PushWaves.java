package io.varve.gateway.http;

import com.linecorp.armeria.common.CommonPools;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/**
 * Sends pushes to the cluster together while many are under way. They arrive one by one, and a Raft
 * entry for a few costs the nodes nearly as much as one for dozens. Thread-safe.
 */
final class PushWaves {
  /** How long a push waits for others at most. */
  private static final long WAIT_MILLIS = 10;

  /** With so many under way, further ones wait. Gathering ends with a wave of fewer than half. */
  static final int MANY = 16;

  /** So many go without waiting for more. */
  static final int FULL = 32;

  private final Executor afterTheWait;
  private final AtomicInteger underWay = new AtomicInteger();

  // Guarded by this.
  private List<CompletableFuture<Void>> waiting = new ArrayList<>();
  private boolean gathering;

  PushWaves() {
    this(
        CompletableFuture.delayedExecutor(
            WAIT_MILLIS, TimeUnit.MILLISECONDS, CommonPools.workerGroup()));
  }

  PushWaves(Executor afterTheWait) {
    this.afterTheWait = afterTheWait;
  }

  /** Makes a call, which must not block, now or with the next wave. */
  <T> CompletableFuture<T> send(Supplier<CompletableFuture<T>> call) {
    return turn()
        .thenCompose(now -> call.get())
        .whenComplete((answer, failure) -> underWay.decrementAndGet());
  }

  private CompletableFuture<Void> turn() {
    CompletableFuture<Void> turn = new CompletableFuture<>();
    List<CompletableFuture<Void>> wave;
    int size;
    synchronized (this) {
      gathering |= underWay.getAndIncrement() >= MANY;
      if (!gathering) {
        return CompletableFuture.completedFuture(null);
      }
      wave = waiting;
      wave.add(turn);
      size = wave.size();
      if (size == FULL) {
        // Under the same lock, so that no other thread adds to a full wave.
        beginNextWave();
      }
    }
    if (size == 1) {
      afterTheWait.execute(() -> releaseIfWaiting(wave));
    } else if (size == FULL) {
      release(wave);
    }
    return turn;
  }

  @SuppressWarnings("ReferenceEquality") // another list is another wave
  private void releaseIfWaiting(List<CompletableFuture<Void>> wave) {
    synchronized (this) {
      if (wave != waiting) {
        return;
      }
      beginNextWave();
    }
    release(wave);
  }

  private synchronized void beginNextWave() {
    gathering = waiting.size() >= MANY / 2;
    waiting = new ArrayList<>();
  }

  private static void release(List<CompletableFuture<Void>> wave) {
    wave.forEach(turn -> turn.complete(null));
  }
}
