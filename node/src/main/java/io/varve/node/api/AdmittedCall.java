package io.varve.node.api;

import com.google.protobuf.Message;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.varve.node.operations.Rpc;
import io.varve.node.operations.RpcTable;
import io.varve.node.security.Grant;
import io.varve.node.security.Permissions;
import io.varve.node.wire.Errors;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorCode;
import io.varve.proto.v1.LogServiceGrpc;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A call whose caller has a token: each of its requests is checked against what that allows by
 * then.
 */
final class AdmittedCall<Q, A> extends RefusableCall<Q, A> {
  private static final Context.Key<AdmittedCall<?, ?>> CURRENT = Context.key("varve-admitted");

  private final Supplier<Grant> grant;
  private final Optional<String> tokenName;
  private final AdministrativeActs acts;
  private volatile @Nullable Message act;

  /**
   * Wraps a call.
   *
   * @param grant throws a {@link StatusRuntimeException} once the token allows nothing
   * @param tokenName who acts; empty for a call that another node has forwarded
   */
  AdmittedCall(
      ServerCall<Q, A> call,
      Supplier<Grant> grant,
      Optional<String> tokenName,
      AdministrativeActs acts) {
    super(call);
    this.grant = grant;
    this.tokenName = tokenName;
    this.acts = acts;
  }

  /** The one that is being handled on this thread; empty where no tokens are checked. */
  static Optional<AdmittedCall<?, ?>> current() {
    return Optional.ofNullable(CURRENT.get());
  }

  /** What the caller may do now. */
  Grant grant() {
    return grant.get();
  }

  Optional<String> tokenName() {
    return tokenName;
  }

  /**
   * Hands it to its service.
   *
   * @param reviewed has it for as long as it must be {@linkplain #review reviewed}
   */
  ServerCall.Listener<Q> start(
      Metadata headers, ServerCallHandler<Q, A> next, Set<AdmittedCall<?, ?>> reviewed) {
    ServerCall.Listener<Q> service =
        Contexts.interceptCall(Context.current().withValue(CURRENT, this), this, headers, next);
    if (getMethodDescriptor()
        .getFullMethodName()
        .equals(LogServiceGrpc.getAppendStreamMethod().getFullMethodName())) {
      // It refuses append by append: ending it would leave those under way without their answers.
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
    rpc.auditRecord(request).ifPresent(redacted -> act = (Message) redacted);
    return request;
  }

  /** Why one append of a stream is refused, if it is. */
  Optional<Error> check(String log, Append append) {
    try {
      return Permissions.append(grant.get(), log, append);
    } catch (StatusRuntimeException e) {
      return Optional.of(
          Errors.of(
              e.getStatus().getCode() == Status.Code.UNAVAILABLE
                  ? ErrorCode.ERROR_CODE_UNAVAILABLE
                  : ErrorCode.ERROR_CODE_PERMISSION_DENIED,
              String.valueOf(e.getStatus().getDescription())));
    }
  }

  /** The append as it enters the log: administrative events say who wrote them. */
  Append attributed(Append append) {
    return tokenName.isPresent() ? AdministrativeActs.attributed(append, tokenName.get()) : append;
  }

  /** Ends the call if its token allows nothing any more. */
  void review() {
    try {
      Grant unused = grant.get();
    } catch (StatusRuntimeException e) {
      refuse(e);
    }
  }

  @Override
  public synchronized void close(Status status, Metadata trailers) {
    Message done = act;
    if (done != null && tokenName.isPresent()) {
      acts.note(getMethodDescriptor().getBareMethodName(), done, status, tokenName.get());
    }
    super.close(status, trailers);
  }
}
