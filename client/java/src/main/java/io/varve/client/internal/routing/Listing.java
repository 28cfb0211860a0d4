package io.varve.client.internal.routing;

import io.varve.client.LogDescription;
import io.varve.client.VarveException;
import io.varve.client.internal.transport.Nodes;
import java.util.Optional;

/**
 * What one cluster says about a log.
 *
 * @param log empty if the cluster does not list it, or has failed
 * @param failure why the cluster cannot tell yet
 */
record Listing(Nodes cluster, Optional<LogDescription> log, Optional<VarveException> failure) {
  boolean isOpen() {
    return log.isPresent() && log.get().movedTo().isEmpty();
  }

  boolean hasMoved() {
    return log.isPresent() && !isOpen();
  }
}
