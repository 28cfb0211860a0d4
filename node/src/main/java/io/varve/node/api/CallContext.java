package io.varve.node.api;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.varve.node.routing.Forwarding;
import io.varve.node.security.Grant;
import io.varve.node.security.VisibleLogs;
import io.varve.proto.v1.LogServiceGrpc;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;

/** Exposes the caller information from a call's headers through the gRPC context. */
final class CallContext implements ServerInterceptor {

  /**
   * The leader does not see the token of a forwarded call, so the forwarding node names its logs.
   */
  private static final Metadata.Key<String> VISIBLE_LOGS =
      Metadata.Key.of("varve-visible-logs", Metadata.ASCII_STRING_MARSHALLER);

  private record Caller(boolean isForwarded, List<String> logs, String address) {}

  /** The common case, which needs no context of its own. */
  private static final Caller USUAL = new Caller(false, Grant.EVERY_LOG, "");

  private static final Context.Key<Caller> CALLER = Context.keyWithDefault("varve-caller", USUAL);

  static boolean isForwarded() {
    return CALLER.get().isForwarded();
  }

  static VisibleLogs visibleLogs() {
    return new VisibleLogs(
        AuthenticatedCall.current().map(call -> call.grant().visibleLogs()).orElse(Grant.EVERY_LOG),
        CALLER.get().logs());
  }

  static Optional<String> tokenName() {
    return AuthenticatedCall.current().flatMap(AuthenticatedCall::tokenName);
  }

  /** A subscriber's name in logs and metrics: its token's, or else its address. */
  static String subscriberName() {
    return tokenName().orElse(CALLER.get().address());
  }

  /** The headers with which a node forwards the current call. */
  static Metadata forwardingHeaders(String nodeId) {
    Metadata headers = new Metadata();
    headers.put(Forwarding.FORWARDED, nodeId);
    headers.put(VISIBLE_LOGS, String.join(",", visibleLogs().ofToken()));
    return headers;
  }

  /** The caller's IP address. */
  static String address(ServerCall<?, ?> call) {
    return call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR) instanceof InetSocketAddress at
        ? at.getHostString()
        : "";
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    String logs = headers.get(VISIBLE_LOGS);
    String method = call.getMethodDescriptor().getFullMethodName();
    Caller caller =
        new Caller(
            headers.containsKey(Forwarding.FORWARDED),
            logs == null ? Grant.EVERY_LOG : List.of(logs.split(",", -1)),
            method.equals(LogServiceGrpc.getSubscribeMethod().getFullMethodName())
                ? address(call)
                : "");
    return caller.equals(USUAL)
        ? next.startCall(call, headers)
        : Contexts.interceptCall(Context.current().withValue(CALLER, caller), call, headers, next);
  }
}
