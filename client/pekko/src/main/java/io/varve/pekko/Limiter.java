package io.varve.pekko;

import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/** Limits how many asynchronous calls run at once. The others wait, in order. Thread-safe. */
@SuppressWarnings("CollectionUndefinedEquality") // Turns are compared by identity.
final class Limiter {
  private final Executor executor;
  private final Set<CompletableFuture<Void>> urgent = new LinkedHashSet<>();
  private final Set<CompletableFuture<Void>> waiting = new LinkedHashSet<>();
  private int free;

  /** Calls that have waited start on {@code executor}. */
  Limiter(int limit, Executor executor) {
    this.free = limit;
    this.executor = executor;
  }

  <T> CompletableFuture<T> run(Supplier<CompletionStage<T>> call) {
    return run(acquire(), call);
  }

  /** Once {@code awaited} completes, the call goes before all that nobody awaits. */
  <T> CompletableFuture<T> run(Supplier<CompletionStage<T>> call, CompletionStage<?> awaited) {
    CompletableFuture<Void> turn = acquire();
    awaited.thenRun(() -> prioritize(turn));
    return run(turn, call);
  }

  private <T> CompletableFuture<T> run(
      CompletableFuture<Void> turn, Supplier<CompletionStage<T>> call) {
    return turn.thenCompose(begun -> call.get()).whenComplete((result, failure) -> release());
  }

  private synchronized void prioritize(CompletableFuture<Void> turn) {
    if (waiting.remove(turn)) {
      urgent.add(turn);
    }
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
    Set<CompletableFuture<Void>> queue = urgent.isEmpty() ? waiting : urgent;
    if (queue.isEmpty()) {
      free++;
    } else {
      CompletableFuture<Void> next = queue.iterator().next();
      queue.remove(next);
      executor.execute(() -> next.complete(null));
    }
  }
}
