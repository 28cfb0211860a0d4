package io.varve.client.commands;

import io.varve.client.ReadConsistency;
import io.varve.client.VarveClient;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/**
 * Gets the position of a {@link Boundary} before a {@code handle()} runs; empty for commands that
 * declare no scope, which need none. Thread-safe.
 */
final class BoundaryPosition {

  private final VarveClient client;
  private final Boundary boundary;
  private final CommandThreads threads;

  BoundaryPosition(VarveClient client, Boundary boundary, CommandThreads threads) {
    this.client = client;
    this.boundary = boundary;
    this.threads = threads;
  }

  /** Whether the application supplies the position. */
  boolean isGiven() {
    return boundary instanceof Boundary.Given;
  }

  /**
   * Blocks until the position is known.
   *
   * @param again whether this is a retry after a conflict
   */
  OptionalLong get(CommandModel model, boolean again) {
    if (!model.scoped()) {
      return OptionalLong.empty();
    }
    OptionalLong known = known(model, again);
    return known.isPresent()
        ? known
        : OptionalLong.of(again ? client.head().position() : client.recentHead());
  }

  /** Asynchronous form of {@link #get}. An application's supplier runs on the executor. */
  CompletableFuture<OptionalLong> getAsync(CommandModel model, boolean again) {
    if (!model.scoped()) {
      return CompletableFuture.completedFuture(OptionalLong.empty());
    }
    if (isGiven()) {
      return threads.submit(() -> known(model, again));
    }
    OptionalLong known = known(model, again);
    if (known.isPresent()) {
      return CompletableFuture.completedFuture(known);
    }
    return again
        ? client
            .headAsync(ReadConsistency.linearizable())
            .thenApply(head -> OptionalLong.of(head.position()))
        : client.recentHeadAsync().thenApply(OptionalLong::of);
  }

  /** Returns the position if it is available without a request. */
  private OptionalLong known(CommandModel model, boolean again) {
    if (boundary instanceof Boundary.Given given) {
      long position = given.position().getAsLong();
      if (position < 0) {
        throw model.failed("its boundary is negative: " + position, null);
      }
      return OptionalLong.of(position);
    }
    return boundary == Boundary.FromLog.KNOWN && !again ? client.knownHead() : OptionalLong.empty();
  }
}
