package io.varve.client.internal.append;

import io.grpc.ManagedChannel;
import io.varve.client.internal.transport.Address;
import io.varve.client.internal.transport.Network;
import org.jspecify.annotations.Nullable;

/**
 * The connection that carries the append stream. It is kept from one stream to the next while they
 * go to the same node. Belongs to the append thread.
 */
final class AppendChannel {

  private final Network network;
  private @Nullable Address address;
  private @Nullable ManagedChannel channel;

  AppendChannel(Network network) {
    this.network = network;
  }

  /** The connection to a node; closes the one to another node. */
  ManagedChannel to(Address node) {
    if (channel == null || !node.equals(address)) {
      close();
      channel = network.appendChannel(node);
      address = node;
    }
    return channel;
  }

  /** Closes the connection, if there is one. The next call of {@link #to} makes a new one. */
  void close() {
    ManagedChannel old = channel;
    channel = null;
    if (old != null) {
      old.shutdownNow();
    }
  }
}
