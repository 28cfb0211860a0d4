package io.varve.pekko;

import io.varve.client.LogIdentityMismatchException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/** Helpers for the client's futures. */
final class Futures {
  static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

  private Futures() {}

  /** Unwraps a failure, and adds the remedy where the client's own does not apply. */
  static Throwable explain(Throwable failure) {
    if (failure instanceof CompletionException && failure.getCause() != null) {
      return explain(failure.getCause());
    }
    if (failure instanceof LogIdentityMismatchException) {
      return new IllegalStateException(
          "the log was restored or replaced, so running entities may hold events that it lacks."
              + " Restart the actor system",
          failure);
    }
    return failure;
  }
}
