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
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;

/**
 * Adds the leader's and members' addresses, and whether this node lags, to the headers and trailers
 * of every response, and this node's features to the headers. HTTP/2 compresses an unchanged header
 * to one byte.
 */
public final class ClusterHeaders implements ServerInterceptor {

  /**
   * The leader's client address, HOST:PORT; absent while this node knows no leader. Clients that
   * connect to it save a hop per append.
   */
  static final Metadata.Key<String> LEADER =
      Metadata.Key.of("varve-leader", Metadata.ASCII_STRING_MARSHALLER);

  /**
   * The value of {@link Administration#memberAddresses()}. A client that keeps the highest version
   * survives the replacement of all its seed nodes.
   */
  static final Metadata.Key<String> MEMBERS =
      Metadata.Key.of("varve-members", Metadata.ASCII_STRING_MARSHALLER);

  /**
   * "true" or "false". Sent in both cases, so that a client does not mistake a node of an older
   * release for one that is up to date.
   */
  static final Metadata.Key<String> LAGGING =
      Metadata.Key.of("varve-lagging", Metadata.ASCII_STRING_MARSHALLER);

  private final AppendRouter router;
  private final Administration cluster;
  private final UnaryOperator<String> advertised;
  private final BooleanSupplier lagging;

  /**
   * Creates the interceptor.
   *
   * @param advertised maps addresses to those that clients get; an empty result omits the header
   */
  public ClusterHeaders(
      AppendRouter router,
      Administration cluster,
      UnaryOperator<String> advertised,
      BooleanSupplier lagging) {
    this.lagging = lagging;
    this.advertised = advertised;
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
            addTo(answerHeaders);
            super.sendHeaders(Feature.announceAll(answerHeaders));
          }

          @Override
          public void close(Status status, Metadata trailers) {
            addTo(trailers);
            super.close(status, trailers);
          }
        },
        headers);
  }

  private void addTo(Metadata metadata) {
    metadata.discardAll(LAGGING);
    metadata.put(LAGGING, Boolean.toString(lagging.getAsBoolean()));
    putAddresses(metadata, MEMBERS, cluster.memberAddresses());
    router.leader().ifPresent(leader -> putAddresses(metadata, LEADER, leader.address()));
  }

  private void putAddresses(Metadata metadata, Metadata.Key<String> key, String addresses) {
    metadata.discardAll(key);
    String value = advertised.apply(addresses);
    if (!value.isEmpty()) {
      metadata.put(key, value);
    }
  }
}
