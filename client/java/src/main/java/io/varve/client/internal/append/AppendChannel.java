package io.varve.client.internal.append;

import io.varve.client.internal.transport.Address;
import io.varve.client.internal.transport.Nodes;
import org.jspecify.annotations.Nullable;

/**
 * Holds the append stream's connection, reusing it for successive streams to the same node. Append
 * thread only.
 */
final class AppendChannel {

  private final AppendConnections connections;
  private AppendConnections.@Nullable Connection held;

  AppendChannel(AppendConnections connections) {
    this.connections = connections;
  }

  /** Returns a connection to the node, releasing any connection to another node. */
  AppendConnections.Connection to(Nodes cluster, Address node) {
    if (held == null || !node.equals(held.address)) {
      release();
      held = connections.take(cluster, node);
    }
    return held;
  }

  /** Discards a suspect connection, so that the next {@link #to} gets another. */
  void failed() {
    if (held != null) {
      connections.distrust(held);
    }
    release();
  }

  void release() {
    if (held != null) {
      connections.release(held);
      held = null;
    }
  }
}
