package io.varve.node.api;

import com.google.protobuf.Message;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.varve.node.rpc.Rpc;
import io.varve.node.rpc.RpcTable;
import io.varve.node.security.Grant;
import io.varve.node.security.TokenPermissions;
import io.varve.node.wire.Errors;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorCode;
import io.varve.proto.v1.LogServiceGrpc;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** An authenticated call. Each request is authorized against the token's current permissions. */
final class AuthenticatedCall<Q, A> extends RefusableCall<Q, A> {
  private static final Context.Key<AuthenticatedCall<?, ?>> CURRENT = Context.key("varve-admitted");

  private final Supplier<Grant> grant;
  private final Optional<String> tokenName;
  private final AuditLog audit;
  private volatile @Nullable Message auditedRequest;

  /**
   * Wraps a call.
   *
   * @param grant throws a {@link StatusRuntimeException} once the token is invalid
   * @param tokenName the caller's name; empty for a call forwarded by another node
   */
  AuthenticatedCall(
      ServerCall<Q, A> call, Supplier<Grant> grant, Optional<String> tokenName, AuditLog audit) {
    super(call);
    this.grant = grant;
    this.tokenName = tokenName;
    this.audit = audit;
  }

  /** Returns the call that this thread is handling; empty if tokens are not checked. */
  static Optional<AuthenticatedCall<?, ?>> current() {
    return Optional.ofNullable(CURRENT.get());
  }

  /** Returns the caller's current permissions. */
  Grant grant() {
    return grant.get();
  }

  Optional<String> tokenName() {
    return tokenName;
  }

  /**
   * Passes the call to its service.
   *
   * @param reviewed holds the call while its token must be {@linkplain #review rechecked}
   */
  ServerCall.Listener<Q> start(
      Metadata headers, ServerCallHandler<Q, A> next, Set<AuthenticatedCall<?, ?>> reviewed) {
    ServerCall.Listener<Q> service =
        Contexts.interceptCall(Context.current().withValue(CURRENT, this), this, headers, next);
    if (getMethodDescriptor()
        .getFullMethodName()
        .equals(LogServiceGrpc.getAppendStreamMethod().getFullMethodName())) {
      // Appends are rejected individually: closing the stream would lose in-flight responses.
      return service;
    }
    if (!getMethodDescriptor().getType().serverSendsOneMessage()) {
      reviewed.add(this);
    }
    return listening(service, this::permitted, () -> reviewed.remove(this));
  }

  private Q permitted(Q request) {
    Rpc<Q, A> rpc = RpcTable.of(getMethodDescriptor());
    Optional<Error> denied = rpc.checkPermission(grant.get(), request);
    if (denied.isPresent()) {
      throw Statuses.of(denied.get());
    }
    rpc.auditRecord(request).ifPresent(redacted -> auditedRequest = (Message) redacted);
    return request;
  }

  /** Authorizes one append of a stream; returns the error if it is denied. */
  Optional<Error> check(String log, Append append) {
    try {
      return TokenPermissions.append(grant.get(), log, append);
    } catch (StatusRuntimeException e) {
      return Optional.of(
          Errors.of(
              e.getStatus().getCode() == Status.Code.UNAVAILABLE
                  ? ErrorCode.ERROR_CODE_UNAVAILABLE
                  : ErrorCode.ERROR_CODE_PERMISSION_DENIED,
              String.valueOf(e.getStatus().getDescription())));
    }
  }

  /** Adds the caller's name to the append's administrative events. */
  Append attributed(Append append) {
    return tokenName.isPresent() ? AuditLog.attributed(append, tokenName.get()) : append;
  }

  /** Closes the call if its token is no longer valid. */
  void review() {
    try {
      var _ = grant.get();
    } catch (StatusRuntimeException e) {
      refuse(e);
    }
  }

  @Override
  public synchronized void close(Status status, Metadata trailers) {
    Message done = auditedRequest;
    if (done != null && tokenName.isPresent()) {
      audit.note(getMethodDescriptor().getBareMethodName(), done, status, tokenName.get());
    }
    super.close(status, trailers);
  }
}
