package io.varve.client.internal.aggregates;

import io.varve.client.UnavailableException;
import io.varve.client.VarveClient;
import io.varve.client.internal.api.InternalClient;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;

/**
 * Waits for other callers of a client. Such a wait only saves work, so it ends without an error.
 */
final class Waits {
  private static final Duration DEFAULT_DEADLINE = Duration.ofSeconds(10);

  private Waits() {}

  /** The longest wait: the deadline of the client's calls. */
  static long maxNanos(VarveClient client) {
    return TimeUnit.NANOSECONDS.convert(
        client instanceof InternalClient own ? own.deadline() : DEFAULT_DEADLINE);
  }

  /** Returns a future that completes with another, or after a timeout. */
  static CompletableFuture<Void> atMost(CompletableFuture<Void> other, long nanos) {
    return other.copy().completeOnTimeout(null, nanos, TimeUnit.NANOSECONDS);
  }

  /**
   * Blocks until a future that cannot fail completes.
   *
   * @throws UnavailableException if the thread is interrupted
   */
  static void await(CompletableFuture<Void> future, String what) {
    try {
      future.get();
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new UnavailableException("interrupted while waiting for " + what, interrupted);
    } catch (ExecutionException cannotHappen) {
      throw new IllegalStateException(cannotHappen);
    }
  }
}
