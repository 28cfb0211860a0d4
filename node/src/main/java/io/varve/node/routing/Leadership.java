package io.varve.node.routing;

import io.varve.node.membership.Replicator;
import java.util.Optional;
import java.util.function.Function;

/** Who leads, as this node knows it. Thread-safe. */
final class Leadership {

  private final Replicator replicator;
  private final Function<String, Optional<String>> clientAddresses;

  /**
   * Asks the Raft group.
   *
   * @param clientAddresses a node id's client address, if that node is a known member
   */
  Leadership(Replicator replicator, Function<String, Optional<String>> clientAddresses) {
    this.replicator = replicator;
    this.clientAddresses = clientAddresses;
  }

  /** Whether this node does. */
  boolean isHere() {
    return replicator.leads();
  }

  /** The node that does, if this one knows it and where it is. */
  Optional<Leader> leader() {
    return replicator
        .leader()
        .flatMap(id -> clientAddresses.apply(id).map(address -> new Leader(id, address)));
  }
}
