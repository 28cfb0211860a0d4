package io.varve.node.api;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerTransportFilter;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.varve.node.routing.Forwarding;
import io.varve.node.rpc.RpcTable;
import io.varve.node.scheduling.Job;
import io.varve.node.scheduling.Time;
import io.varve.node.security.AccessTokens;
import io.varve.node.security.BearerHeader;
import io.varve.node.security.Grant;
import io.varve.node.security.NodeTls;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import javax.net.ssl.SSLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Authenticates calls to a TLS node by certificate and token, and closes streams whose token is no
 * longer valid. Thread-safe.
 */
public final class AuthInterceptor extends ServerTransportFilter
    implements ServerInterceptor, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(AuthInterceptor.class);
  private static final Duration REVIEW_INTERVAL = Duration.ofMillis(250);
  private static final Attributes.Key<NodeTls.Verdict> VERDICT =
      Attributes.Key.create("varve-certificate");

  private final NodeTls tls;
  private final AccessTokens tokens;
  private final AuditLog audit;
  private final Set<AuthenticatedCall<?, ?>> streams = ConcurrentHashMap.newKeySet();

  private final Job job;

  /** Starts the job that rechecks tokens. */
  public AuthInterceptor(NodeTls tls, AccessTokens tokens, AuditLog audit, Time time) {
    this.tls = tls;
    this.tokens = tokens;
    this.audit = audit;
    this.job = new Job("admission", time);
    job.every(REVIEW_INTERVAL, this::review);
  }

  /** Enables TLS on a server and installs this interceptor. */
  void guard(NettyServerBuilder server) {
    try {
      server
          .sslContext(GrpcSslContexts.configure(tls.server().context()).build())
          .addTransportFilter(this)
          .intercept(this);
    } catch (SSLException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Checks the certificate once per connection, so open connections survive its renewal. */
  @Override
  public Attributes transportReady(Attributes connection) {
    return connection.toBuilder()
        .set(VERDICT, tls.verdict(connection.get(Grpc.TRANSPORT_ATTR_SSL_SESSION)))
        .build();
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    Optional<Supplier<Grant>> grant;
    Optional<Grant> now;
    try {
      grant = admit(call, headers);
      now = grant.map(Supplier::get);
    } catch (StatusRuntimeException e) {
      LOG.warn(
          "Refused a call from {}: {}", CallContext.address(call), e.getStatus().getDescription());
      call.close(e.getStatus(), new Metadata());
      return new ServerCall.Listener<>() {};
    }
    if (grant.isEmpty()) {
      return next.startCall(call, headers);
    }
    // For a forwarded call, only the forwarding node knows the caller.
    Optional<String> name =
        now.filter(
                caller -> !(caller.equals(Grant.NODE) && headers.containsKey(Forwarding.FORWARDED)))
            .map(Grant::name);
    return new AuthenticatedCall<>(call, grant.get(), name, audit).start(headers, next, streams);
  }

  /** Returns a supplier of the caller's current permissions; empty = the call needs no token. */
  private Optional<Supplier<Grant>> admit(ServerCall<?, ?> call, Metadata headers) {
    Optional<String> notANode = requireCertificate(call.getAttributes()).notANode();
    if (HealthGrpc.SERVICE_NAME.equals(call.getMethodDescriptor().getServiceName())) {
      return Optional.empty();
    }
    boolean forNodes = RpcTable.of(call.getMethodDescriptor()).isForNodes();
    if (forNodes && notANode.isPresent()) {
      throw Status.PERMISSION_DENIED
          .withDescription("only nodes may call the peer service, and " + notANode.get())
          .asRuntimeException();
    }
    if (forNodes) {
      return Optional.empty();
    }
    return Optional.of(notANode.isEmpty() ? () -> Grant.NODE : tokens.grantOf(secret(headers)));
  }

  private static NodeTls.Verdict requireCertificate(Attributes connection) {
    NodeTls.Verdict verdict = connection.get(VERDICT);
    if (verdict.refusal().isPresent()) {
      throw Status.UNAUTHENTICATED.withDescription(verdict.refusal().get()).asRuntimeException();
    }
    return verdict;
  }

  private static String secret(Metadata headers) {
    return BearerHeader.token(headers)
        .orElseThrow(() ->
            Status.UNAUTHENTICATED
                .withDescription("this cluster requires an access token, and the call has none")
                .asRuntimeException());
  }

  private void review() {
    tokens.refresh();
    streams.forEach(AuthenticatedCall::review);
  }

  @Override
  public void close() {
    job.stop();
  }
}
