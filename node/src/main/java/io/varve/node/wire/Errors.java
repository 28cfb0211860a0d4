package io.varve.node.wire;

import com.google.protobuf.Duration;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorCode;
import io.varve.sources.LogNames;
import io.varve.statemachine.CorruptStoreException;
import io.varve.statemachine.LogClosedException;
import io.varve.statemachine.LogDroppedException;
import io.varve.statemachine.Outcome;
import io.varve.statemachine.StoreDiskException;
import java.util.concurrent.CompletionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Makes {@link Error}s. The one place that says which ones may be tried again, and when. */
public final class Errors {

  private static final Logger LOG = LoggerFactory.getLogger(Errors.class);

  /** How long a caller should wait before it tries again what was refused for now. */
  private static final Duration RETRY_AFTER = Duration.newBuilder().setNanos(100_000_000).build();

  /** The same when somebody has to make room first: sooner would only add load. */
  private static final Duration RETRY_WITH_ROOM_AFTER = Duration.newBuilder().setSeconds(5).build();

  private Errors() {}

  /** A request that is malformed or over a limit. */
  public static Error invalid(String field, String message) {
    return of(ErrorCode.ERROR_CODE_INVALID_ARGUMENT, field, message);
  }

  /** An error that no one field is at fault for. */
  public static Error of(ErrorCode code, String message) {
    return of(code, "", message);
  }

  /** An error of any kind. */
  public static Error of(ErrorCode code, String field, String message) {
    Error.Builder error = Error.newBuilder().setCode(code).setField(field).setMessage(message);
    switch (code) {
      case ERROR_CODE_OVERLOADED, ERROR_CODE_UNAVAILABLE -> error.setRetryAfter(RETRY_AFTER);
      case ERROR_CODE_STORAGE_FULL ->
          // Clients of earlier releases take a code that they do not know for a fault of ours.
          error
              .setCode(ErrorCode.ERROR_CODE_OVERLOADED)
              .setPreciseCode(code)
              .setRetryAfter(RETRY_WITH_ROOM_AFTER);
      case ERROR_CODE_EVENTS_MISSING ->
          // They take OUT_OF_RANGE for a node that lags, and would try again for ever.
          error.setCode(ErrorCode.ERROR_CODE_INVALID_ARGUMENT).setPreciseCode(code);
      default -> {}
    }
    return error.build();
  }

  /** What the state machine refused. */
  public static Error of(Outcome.Refused refused) {
    Error error = of(code(refused.refusal()), refused.field(), refused.message());
    return refused.expectedSequence() == 0
        ? error
        : error.toBuilder().setExpectedSequence(refused.expectedSequence()).build();
  }

  /** What a failure says to the caller. A fault of our own is logged, and said to be one. */
  public static Error of(Throwable failure) {
    if (failure instanceof CompletionException && failure.getCause() != null) {
      return of(failure.getCause());
    }
    if (failure instanceof ErrorException known) {
      return known.error();
    }
    if (failure instanceof LogDroppedException dropped) {
      return of(ErrorCode.ERROR_CODE_LOG_NOT_FOUND, "log", String.valueOf(dropped.getMessage()));
    }
    if (failure instanceof LogClosedException) {
      return of(
          ErrorCode.ERROR_CODE_UNAVAILABLE, "this node closes or replaces its store just now");
    }
    if (failure instanceof CorruptStoreException) {
      // Told to the node's operators by whoever repairs it, not once for every caller.
      return of(
          ErrorCode.ERROR_CODE_UNAVAILABLE,
          "this node's copy of what was asked for is damaged; ask another node");
    }
    if (failure instanceof StoreDiskException) {
      return of(
          ErrorCode.ERROR_CODE_UNAVAILABLE,
          "this node's disk cannot be used just now; ask another node");
    }
    LOG.error("A call failed", failure);
    return of(ErrorCode.ERROR_CODE_INTERNAL, "a fault of the server: " + failure);
  }

  /** The one answer for a log that never was, was dropped, or is not the caller's. */
  public static Error noLog(String name) {
    return of(ErrorCode.ERROR_CODE_LOG_NOT_FOUND, "log", LogNames.notFound(name));
  }

  private static ErrorCode code(Outcome.Refusal refusal) {
    return switch (refusal) {
      case INVALID_ARGUMENT -> ErrorCode.ERROR_CODE_INVALID_ARGUMENT;
      case APPEND_ID_REUSED -> ErrorCode.ERROR_CODE_APPEND_ID_REUSED;
      case FATE_UNKNOWN -> ErrorCode.ERROR_CODE_FATE_UNKNOWN;
      case ORIGIN_DIVERGED -> ErrorCode.ERROR_CODE_ORIGIN_DIVERGED;
      case SEQUENCE_GAP -> ErrorCode.ERROR_CODE_SEQUENCE_GAP;
      case OUT_OF_RANGE -> ErrorCode.ERROR_CODE_OUT_OF_RANGE;
      case SCOPE_TOO_WIDE -> ErrorCode.ERROR_CODE_SCOPE_TOO_WIDE;
      case LOG_NOT_FOUND -> ErrorCode.ERROR_CODE_LOG_NOT_FOUND;
      case NOT_FOUNDED -> ErrorCode.ERROR_CODE_UNAVAILABLE;
    };
  }
}
