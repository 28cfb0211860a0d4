package io.varve.client.internal.transport;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Chooses the cluster for each attempt of a call. {@link Nodes} is the fixed route. Thread-safe.
 */
public interface Route {
  /** Every cluster that may be chosen. */
  List<Nodes> clusters();

  /** The cluster for the next attempt; empty if {@link #lookUp} must find it. */
  Optional<Nodes> known();

  /** Finds the cluster, within a bounded time. {@link Failure#ofLookup} classifies an error. */
  CompletableFuture<Nodes> lookUp();

  /** Reports a failed attempt. The result is retriable if another cluster may have the log. */
  Failure afterFailure(Nodes cluster, Failure failure);

  /** Calls one of the callbacks; immediately if the cluster is known. */
  default void choose(Consumer<Nodes> found, Consumer<Failure> failed) {
    Optional<Nodes> known = known();
    if (known.isPresent()) {
      found.accept(known.get());
      return;
    }
    var _ =
        lookUp()
            .whenComplete((cluster, error) -> {
              if (error == null) {
                found.accept(cluster);
              } else {
                failed.accept(Failure.ofLookup(error));
              }
            });
  }
}
