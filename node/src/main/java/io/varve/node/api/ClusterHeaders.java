package io.varve.node.api;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.varve.node.membership.Administration;
import io.varve.node.routing.AppendRouter;
import io.varve.proto.features.Feature;

/**
 * Tells callers who leads and where the members are, in the headers and trailers of every answer,
 * and in its headers which features this node has. On one connection, HTTP/2 sends what stays the
 * same as one byte.
 */
public final class ClusterHeaders implements ServerInterceptor {

  /**
   * Where the leader's API is, HOST:PORT, as the answering node knows it; absent while it knows no
   * leader. A caller that goes there directly saves its appends a hop.
   */
  static final Metadata.Key<String> LEADER =
      Metadata.Key.of("varve-leader", Metadata.ASCII_STRING_MARSHALLER);

  /**
   * {@link Administration#memberAddresses()}. A caller that remembers those of the highest version
   * goes on when every node that it was told of has been replaced.
   */
  static final Metadata.Key<String> MEMBERS =
      Metadata.Key.of("varve-members", Metadata.ASCII_STRING_MARSHALLER);

  private final AppendRouter router;
  private final Administration cluster;
  private final ClientAddresses addresses;

  public ClusterHeaders(AppendRouter router, Administration cluster, ClientAddresses addresses) {
    this.addresses = addresses;
    this.router = router;
    this.cluster = cluster;
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    return next.startCall(
        new SimpleForwardingServerCall<>(call) {
          @Override
          public void sendHeaders(Metadata answerHeaders) {
            tell(answerHeaders);
            super.sendHeaders(Feature.announceAll(answerHeaders));
          }

          @Override
          public void close(Status status, Metadata trailers) {
            tell(trailers);
            super.close(status, trailers);
          }
        },
        headers);
  }

  private void tell(Metadata metadata) {
    metadata.discardAll(MEMBERS);
    metadata.put(MEMBERS, addresses.told(cluster.memberAddresses()));
    router
        .leader()
        .ifPresent(
            leader -> {
              metadata.discardAll(LEADER);
              metadata.put(LEADER, addresses.told(leader.address()));
            });
  }
}
