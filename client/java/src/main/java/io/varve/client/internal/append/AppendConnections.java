package io.varve.client.internal.append;

import io.grpc.ManagedChannel;
import io.varve.client.internal.transport.Address;
import io.varve.client.internal.transport.Network;
import io.varve.client.internal.transport.Nodes;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The connection pool for the append streams of a client's logs. Append thread only. */
public final class AppendConnections {
  /** Well below a node's limit on concurrent calls per connection. */
  private static final int MAX_STREAMS = 250;

  /** A connection to a node, and how many logs use it. */
  static final class Connection {
    final Address address;
    private final ManagedChannel channel;
    private int users;
    private @Nullable AppendCall sharedCall;

    private Connection(Address address, ManagedChannel channel) {
      this.address = address;
      this.channel = channel;
    }

    /** Returns the call that this connection's quiet logs share, or a new one for a single log. */
    AppendCall call(boolean shared, Nodes cluster, Network network) {
      if (shared && sharedCall != null && !sharedCall.isEnding()) {
        return sharedCall;
      }
      AppendCall call = new AppendCall(address, channel, cluster, network);
      if (shared) {
        sharedCall = call;
      }
      return call;
    }
  }

  private final List<Connection> sound = new ArrayList<>();

  /** Returns a connection with capacity for another stream. The caller must {@link #release} it. */
  Connection take(Nodes cluster, Address node) {
    for (Connection connection : sound) {
      if (connection.address.equals(node) && connection.users < MAX_STREAMS) {
        connection.users++;
        return connection;
      }
    }
    Connection made = new Connection(node, cluster.appendChannel(node));
    made.users++;
    sound.add(made);
    return made;
  }

  /** Stops assigning streams to a connection. Existing streams detect a failure themselves. */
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
