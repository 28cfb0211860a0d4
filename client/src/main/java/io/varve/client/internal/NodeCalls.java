package io.varve.client.internal;

import io.grpc.Channel;
import io.grpc.StatusException;
import io.varve.client.VarveClient;
import io.varve.client.VarveException;
import io.varve.client.internal.transport.Failure;

/** For calls to one node that the client has no method for, as the command line makes them. */
public final class NodeCalls {
  private NodeCalls() {}

  /**
   * Connects to a node, when it is first called, with the certificates and the token of a client.
   *
   * @param client a client; the connection ends when it is closed
   * @param address the node's, HOST:PORT
   * @throws IllegalArgumentException if it is no address
   */
  public static Channel channel(VarveClient client, String address) {
    return ((DefaultVarveClient) client).channel(address);
  }

  /** What the end of a call means. */
  public static VarveException exception(StatusException end) {
    return Failure.of(end.getStatus(), end.getTrailers()).exception();
  }
}
