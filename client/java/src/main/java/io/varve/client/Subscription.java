package io.varve.client;

import java.util.concurrent.CompletableFuture;

/** A running subscription of a {@link SubscriptionListener}. Thread-safe. */
public interface Subscription extends AutoCloseable {

  /**
   * Completes normally after {@link #close()}, or exceptionally if the subscription fails
   * permanently.
   */
  CompletableFuture<Void> done();

  /**
   * Ends the subscription without blocking. A listener call in progress runs to completion.
   * Idempotent.
   */
  @Override
  void close();
}
