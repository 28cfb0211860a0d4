package io.varve.client.internal.append;

import io.grpc.ManagedChannel;
import io.varve.client.internal.transport.Address;
import org.jspecify.annotations.Nullable;

/**
 * The connection that carries the append stream. It is kept from one stream to the next while they
 * go to the same node. Belongs to the append thread.
 */
final class AppendChannel {

  private final AppendConnections connections;
  private AppendConnections.@Nullable Connection held;

  AppendChannel(AppendConnections connections) {
    this.connections = connections;
  }

  /** The connection to a node; lets go of the one to another node. */
  ManagedChannel to(Address node) {
    if (held == null || !node.equals(held.address)) {
      release();
      held = connections.take(node);
    }
    return held.channel;
  }

  /** The connection seems broken: the next call of {@link #to} gets another. */
  void failed() {
    if (held != null) {
      connections.distrust(held);
    }
    release();
  }

  /** Lets go of the connection, if there is one. */
  void release() {
    if (held != null) {
      connections.release(held);
      held = null;
    }
  }
}
