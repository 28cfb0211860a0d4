package io.varve.client.internal;

import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.StatusException;
import io.varve.client.VarveClient;
import io.varve.client.VarveException;
import io.varve.client.internal.transport.Failure;
import java.util.concurrent.CompletableFuture;

/** Lets the command line make RPCs that the client API does not expose. */
public final class NodeCalls {
  private NodeCalls() {}

  /**
   * Returns a lazily connecting channel that uses a client's certificates and token.
   *
   * @param client closing this client closes the channel
   * @param address the node's HOST:PORT
   * @throws IllegalArgumentException if the address is malformed
   */
  public static Channel channel(VarveClient client, String address) {
    return ((DefaultVarveClient) client).channel(address);
  }

  /** Makes an idempotent call to any node, with the client's retries and deadline. */
  public static <Q, R> CompletableFuture<R> call(
      VarveClient client, MethodDescriptor<Q, R> method, Q request) {
    return ((DefaultVarveClient) client).call(method, request);
  }

  /** Converts a gRPC status to the matching client exception. */
  public static VarveException exception(StatusException end) {
    return Failure.of(end.getStatus(), end.getTrailers(), "the node").exception();
  }
}
