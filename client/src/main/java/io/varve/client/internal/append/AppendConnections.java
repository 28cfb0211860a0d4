package io.varve.client.internal.append;

import io.grpc.ManagedChannel;
import io.varve.client.internal.transport.Address;
import io.varve.client.internal.transport.Network;
import java.util.ArrayList;
import java.util.List;

/**
 * The connections that carry the append streams of a client's logs. Belongs to the append thread.
 */
public final class AppendConnections {
  /** Well below the calls that a node takes on one connection. */
  private static final int MOST_STREAMS = 250;

  /** A connection to a node, and how many logs use it. */
  static final class Connection {
    final Address address;
    final ManagedChannel channel;
    private int users;

    private Connection(Address address, ManagedChannel channel) {
      this.address = address;
      this.channel = channel;
    }
  }

  private final Network network;
  private final List<Connection> sound = new ArrayList<>();

  public AppendConnections(Network network) {
    this.network = network;
  }

  /** A connection with room for one more stream. The caller must {@link #release} it. */
  Connection take(Address node) {
    for (Connection connection : sound) {
      if (connection.address.equals(node) && connection.users < MOST_STREAMS) {
        connection.users++;
        return connection;
      }
    }
    Connection made = new Connection(node, network.appendChannel(node));
    made.users++;
    sound.add(made);
    return made;
  }

  /** Gives no further stream this connection. Those that it carries find out for themselves. */
  void distrust(Connection connection) {
    sound.remove(connection);
  }

  /** The last user's release closes the connection. */
  void release(Connection connection) {
    if (--connection.users == 0) {
      sound.remove(connection);
      connection.channel.shutdownNow();
    }
  }
}
