package io.varve.pekko;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/** Limits how many asynchronous calls run at once. The others wait, in order. Thread-safe. */
final class Limiter {
  private final Executor executor;
  private final Queue<CompletableFuture<Void>> waiting = new ArrayDeque<>();
  private int free;

  /** Calls that have waited start on {@code executor}. */
  Limiter(int limit, Executor executor) {
    this.free = limit;
    this.executor = executor;
  }

  <T> CompletableFuture<T> run(Supplier<CompletionStage<T>> call) {
    return acquire().thenCompose(turn -> call.get()).whenComplete((result, failure) -> release());
  }

  private synchronized CompletableFuture<Void> acquire() {
    if (free > 0) {
      free--;
      return CompletableFuture.completedFuture(null);
    }
    CompletableFuture<Void> turn = new CompletableFuture<>();
    waiting.add(turn);
    return turn;
  }

  private synchronized void release() {
    CompletableFuture<Void> next = waiting.poll();
    if (next == null) {
      free++;
    } else {
      executor.execute(() -> next.complete(null));
    }
  }
}
