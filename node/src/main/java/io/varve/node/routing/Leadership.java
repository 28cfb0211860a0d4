package io.varve.node.routing;

import io.varve.node.membership.Replicator;
import java.util.Optional;
import java.util.function.Function;

/** This node's view of the current leader. Thread-safe. */
final class Leadership {

  private final Replicator replicator;
  private final Function<String, Optional<String>> clientAddresses;

  /**
   * Creates a view backed by Raft.
   *
   * @param clientAddresses maps a known member's id to its client address
   */
  Leadership(Replicator replicator, Function<String, Optional<String>> clientAddresses) {
    this.replicator = replicator;
    this.clientAddresses = clientAddresses;
  }

  /** Whether this node leads. */
  boolean isHere() {
    return replicator.leads();
  }

  /** The leader, if its id and address are known. */
  Optional<Leader> leader() {
    return replicator
        .leader()
        .flatMap(id -> clientAddresses.apply(id).map(address -> new Leader(id, address)));
  }
}
