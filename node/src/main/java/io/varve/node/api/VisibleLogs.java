package io.varve.node.api;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.varve.node.security.Grant;
import io.varve.sources.LogNames;
import java.util.List;
import java.util.function.Predicate;

/**
 * Tells which logs a caller may use. The leader does not see the token of a call that another node
 * has forwarded, so that node says it in a header, which can only narrow what a call reaches.
 */
final class VisibleLogs implements ServerInterceptor {
  private static final Metadata.Key<String> HEADER =
      Metadata.Key.of("varve-visible-logs", Metadata.ASCII_STRING_MARSHALLER);
  private static final Context.Key<List<String>> TOLD =
      Context.keyWithDefault("varve-visible-logs", Grant.EVERY_LOG);

  /** By the token of the call that is being handled on this thread: names and prefixes. */
  static List<String> ofToken() {
    return AdmittedCall.current()
        .map(caller -> caller.grant().visibleLogs())
        .orElse(Grant.EVERY_LOG);
  }

  /** By its token and its header. */
  static Predicate<String> ofCall() {
    List<String> own = ofToken();
    List<String> told = TOLD.get();
    return log -> LogNames.include(own, log) && LogNames.include(told, log);
  }

  /** Adds to the headers by which that call is forwarded. */
  static void tell(Metadata headers) {
    headers.put(HEADER, String.join(",", ofToken()));
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    String told = headers.get(HEADER);
    return told == null
        ? next.startCall(call, headers)
        : Contexts.interceptCall(
            Context.current().withValue(TOLD, List.of(told.split(",", -1))), call, headers, next);
  }
}
