package io.varve.gateway.endpoints;

import com.linecorp.armeria.common.CommonPools;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/**
 * Batches pushes under load. Pushes arrive individually, and a Raft entry with a few costs the
 * nodes nearly as much as one with dozens. Thread-safe.
 */
final class PushBatcher {
  /** The maximum time that a push waits for its batch to fill. */
  private static final long WAIT_MILLIS = 10;

  /**
   * Batching starts at this many pushes in flight and stops after a batch of under half as many.
   */
  static final int MANY = 16;

  /** A batch of this size is sent immediately. */
  static final int FULL = 32;

  private final Executor afterTheWait;
  private final AtomicInteger underWay = new AtomicInteger();

  // Guarded by this.
  private List<CompletableFuture<Void>> waiting = new ArrayList<>();
  private boolean gathering;

  PushBatcher() {
    this(
        CompletableFuture.delayedExecutor(
            WAIT_MILLIS, TimeUnit.MILLISECONDS, CommonPools.workerGroup()));
  }

  PushBatcher(Executor afterTheWait) {
    this.afterTheWait = afterTheWait;
  }

  /** Runs {@code call}, which must not block, either now or with the next batch. */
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
        // Still under the lock, so that no other thread adds to a full batch.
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

  @SuppressWarnings("ReferenceEquality") // the list instance identifies the batch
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
