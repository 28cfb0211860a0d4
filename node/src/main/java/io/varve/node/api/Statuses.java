package io.varve.node.api;

import com.google.protobuf.Any;
import com.google.rpc.Code;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import io.varve.node.wire.Errors;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorCode;

/** Converts errors to gRPC statuses that carry the error in their details. */
final class Statuses {

  /** The trailer with which gRPC sends details. */
  static final Metadata.Key<byte[]> DETAILS =
      Metadata.Key.of("grpc-status-details-bin", Metadata.BINARY_BYTE_MARSHALLER);

  private Statuses() {}

  /**
   * Preloads the error classes. Otherwise class loading would delay the first error, which is often
   * sent just before the caller's deadline.
   */
  static void load() {
    of(Errors.of(ErrorCode.ERROR_CODE_UNAVAILABLE, "")).getStatus();
  }

  static StatusRuntimeException of(Error error) {
    return StatusProto.toStatusRuntimeException(
        com.google.rpc.Status.newBuilder()
            .setCode(
                code(error.getPreciseCodeValue() == 0 ? error.getCode() : error.getPreciseCode())
                    .getNumber())
            .setMessage(error.getMessage())
            .addDetails(Any.pack(error))
            .build());
  }

  private static Code code(ErrorCode code) {
    return switch (code) {
      case ERROR_CODE_INVALID_ARGUMENT -> Code.INVALID_ARGUMENT;
      case ERROR_CODE_APPEND_ID_REUSED -> Code.ALREADY_EXISTS;
      case ERROR_CODE_FATE_UNKNOWN,
          ERROR_CODE_SCOPE_TOO_WIDE,
          ERROR_CODE_LOG_IDENTITY_MISMATCH,
          ERROR_CODE_ORIGIN_DIVERGED,
          ERROR_CODE_SEQUENCE_GAP,
          ERROR_CODE_LOG_MOVED,
          ERROR_CODE_FAILED_PRECONDITION ->
          Code.FAILED_PRECONDITION;
      case ERROR_CODE_OUT_OF_RANGE, ERROR_CODE_EVENTS_MISSING -> Code.OUT_OF_RANGE;
      case ERROR_CODE_OVERLOADED, ERROR_CODE_STORAGE_FULL -> Code.RESOURCE_EXHAUSTED;
      case ERROR_CODE_UNAVAILABLE -> Code.UNAVAILABLE;
      case ERROR_CODE_OUTCOME_UNKNOWN -> Code.UNKNOWN;
      case ERROR_CODE_LOG_NOT_FOUND, ERROR_CODE_GROUP_NOT_FOUND -> Code.NOT_FOUND;
      case ERROR_CODE_DEADLINE_EXCEEDED -> Code.DEADLINE_EXCEEDED;
      case ERROR_CODE_UNIMPLEMENTED -> Code.UNIMPLEMENTED;
      case ERROR_CODE_PERMISSION_DENIED -> Code.PERMISSION_DENIED;
      case ERROR_CODE_INTERNAL, ERROR_CODE_UNSPECIFIED, UNRECOGNIZED -> Code.INTERNAL;
    };
  }

  /** Converts the failure of a local or forwarded call to the status for the caller. */
  static StatusRuntimeException passedOn(StatusRuntimeException e) {
    return isAnswer(e) ? e : of(error(e.getStatus()));
  }

  /** Whether the status already has error details, as a leader's response does. */
  private static boolean isAnswer(StatusRuntimeException e) {
    return e.getTrailers() != null && e.getTrailers().containsKey(DETAILS);
  }

  private static Error error(Status status) {
    String why = String.valueOf(status.getDescription());
    return switch (status.getCode()) {
      case FAILED_PRECONDITION -> Errors.of(ErrorCode.ERROR_CODE_FAILED_PRECONDITION, why);
      case UNIMPLEMENTED ->
          Errors.of(
              ErrorCode.ERROR_CODE_UNIMPLEMENTED,
              "the leader runs an older release, which does not support this call");
      case DEADLINE_EXCEEDED -> Errors.of(ErrorCode.ERROR_CODE_DEADLINE_EXCEEDED, why);
      default -> Errors.of(ErrorCode.ERROR_CODE_UNAVAILABLE, why);
    };
  }

  static void close(ServerCall<?, ?> call, StatusRuntimeException end) {
    call.close(end.getStatus(), end.getTrailers() == null ? new Metadata() : end.getTrailers());
  }
}
