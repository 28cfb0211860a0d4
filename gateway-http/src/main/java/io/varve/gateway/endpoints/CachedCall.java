package io.varve.gateway.endpoints;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Coalesces concurrent requests for a value into one call and caches the result for 1 s.
 * Thread-safe.
 */
final class CachedCall<T> {
  private static final long KEPT_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Supplier<CompletableFuture<T>> question;
  private @Nullable CompletableFuture<T> answer;
  private long answeredNanos;

  CachedCall(Supplier<CompletableFuture<T>> question) {
    this.question = question;
  }

  /** Returns the value. Cancelling the future does not affect other callers. */
  synchronized CompletableFuture<T> get() {
    CompletableFuture<T> current = answer;
    if (current == null || (current.isDone() && System.nanoTime() - answeredNanos > KEPT_NANOS)) {
      current = question.get();
      answer = current;
      // If the future is already done, this runs inline and re-enters the lock.
      var _ = current.whenComplete((result, failure) -> answered());
    }
    return current.copy();
  }

  private synchronized void answered() {
    answeredNanos = System.nanoTime();
  }
}
