package io.varve.node.api;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.varve.proto.v1.LogServiceGrpc;
import java.net.InetSocketAddress;

/** Names who makes a call, for logs and metrics. */
final class CallerNames implements ServerInterceptor {
  private static final Context.Key<String> ADDRESS = Context.keyWithDefault("varve-address", "");

  /** The token of the subscriber that is being handled on this thread, else its address. */
  static String ofSubscriber() {
    return AdmittedCall.current().flatMap(AdmittedCall::tokenName).orElseGet(ADDRESS::get);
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
    return call.getMethodDescriptor()
            .getFullMethodName()
            .equals(LogServiceGrpc.getSubscribeMethod().getFullMethodName())
        ? Contexts.interceptCall(
            Context.current().withValue(ADDRESS, address(call)), call, headers, next)
        : next.startCall(call, headers);
  }
}
