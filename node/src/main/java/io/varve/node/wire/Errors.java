package io.varve.node.wire;

import com.google.protobuf.Duration;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorCode;
import io.varve.sources.LogNames;
import io.varve.statemachine.AppendOutcome;
import io.varve.statemachine.CatalogEntry;
import io.varve.statemachine.CorruptStoreException;
import io.varve.statemachine.IndexNotReadyException;
import io.varve.statemachine.LogClosedException;
import io.varve.statemachine.LogGoneException;
import io.varve.statemachine.StoreDiskException;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates {@link Error}s, and defines which are retryable and after what delay. */
public final class Errors {

  private static final Logger LOG = LoggerFactory.getLogger(Errors.class);

  /** The retry delay for transient errors. */
  private static final Duration RETRY_AFTER = Duration.newBuilder().setNanos(100_000_000).build();

  /** The retry delay when storage is full; earlier retries would only add load. */
  private static final Duration STORAGE_FULL_RETRY_AFTER =
      Duration.newBuilder().setSeconds(5).build();

  private Errors() {}

  /** Creates the error for a request that is malformed or over a limit. */
  public static Error invalid(String field, String message) {
    return of(ErrorCode.ERROR_CODE_INVALID_ARGUMENT, field, message);
  }

  /** Creates an error that refers to no particular field. */
  public static Error of(ErrorCode code, String message) {
    return of(code, "", message);
  }

  /** Creates an error with a backward-compatible code and, if retryable, a retry delay. */
  public static Error of(ErrorCode code, String field, String message) {
    Error.Builder error = Error.newBuilder().setCode(code).setField(field).setMessage(message);
    switch (code) {
      case ERROR_CODE_OVERLOADED, ERROR_CODE_UNAVAILABLE -> error.setRetryAfter(RETRY_AFTER);
      case ERROR_CODE_STORAGE_FULL ->
          // Older clients treat an unknown code as an internal error.
          error
              .setCode(ErrorCode.ERROR_CODE_OVERLOADED)
              .setPreciseCode(code)
              .setRetryAfter(STORAGE_FULL_RETRY_AFTER);
      case ERROR_CODE_EVENTS_MISSING ->
          // Older clients treat OUT_OF_RANGE as a lagging node, and would retry forever.
          error.setCode(ErrorCode.ERROR_CODE_INVALID_ARGUMENT).setPreciseCode(code);
      case ERROR_CODE_LOG_MOVED ->
          error.setCode(ErrorCode.ERROR_CODE_FAILED_PRECONDITION).setPreciseCode(code);
      default -> {}
    }
    return error.build();
  }

  /** Converts a rejection by the state machine. */
  public static Error of(AppendOutcome.Refused refused) {
    Error error = of(code(refused.refusal()), refused.field(), refused.message());
    return refused.expectedSequence() == 0
        ? error
        : error.toBuilder().setExpectedSequence(refused.expectedSequence()).build();
  }

  /** Converts an exception. Unexpected ones are logged and reported as INTERNAL. */
  public static Error of(Throwable failure) {
    if (failure instanceof CompletionException && failure.getCause() != null) {
      return of(failure.getCause());
    }
    if (failure instanceof ErrorException known) {
      return known.error();
    }
    if (failure instanceof LogGoneException gone) {
      return notOpen(gone.log());
    }
    if (failure instanceof IndexNotReadyException) {
      return of(ErrorCode.ERROR_CODE_FAILED_PRECONDITION, failure.getMessage());
    }
    if (failure instanceof LogClosedException) {
      return of(ErrorCode.ERROR_CODE_UNAVAILABLE, "this node is closing or replacing its store");
    }
    if (failure instanceof CorruptStoreException) {
      // The repair reports the corruption to operators, so it is not logged per call.
      return of(
          ErrorCode.ERROR_CODE_UNAVAILABLE,
          "this node's copy of the requested data is damaged; try another node");
    }
    if (failure instanceof StoreDiskException) {
      return of(
          ErrorCode.ERROR_CODE_UNAVAILABLE, "this node's disk is unavailable; try another node");
    }
    LOG.error("Unexpected error in a call", failure);
    return of(ErrorCode.ERROR_CODE_INTERNAL, "internal server error: " + failure);
  }

  /** Throws a rejection, if there is one, as an {@link ErrorException}. */
  public static void throwIfRefused(Optional<AppendOutcome.Refused> refused) {
    if (refused.isPresent()) {
      throw new ErrorException(of(refused.get()));
    }
  }

  /** Returns the same error whether a log never existed, was dropped, or is forbidden. */
  public static Error noLog(String name) {
    return of(ErrorCode.ERROR_CODE_LOG_NOT_FOUND, "log", LogNames.notFound(name));
  }

  /** The error for a log that a call could not use, by its state now. */
  public static Error notOpen(CatalogEntry log) {
    if (log.hasMoved()) {
      String cluster = log.move().getMovedTo();
      return of(ErrorCode.ERROR_CODE_LOG_MOVED, "log", LogNames.moved(log.name(), cluster))
          .toBuilder()
          .setMovedTo(cluster)
          .build();
    }
    // Clients retry OVERLOADED without leaving the node, so other logs are not disturbed.
    return log.isReadable()
        ? of(ErrorCode.ERROR_CODE_OVERLOADED, "log", LogNames.sealed(log.name()))
        : noLog(log.name());
  }

  private static ErrorCode code(AppendOutcome.Refusal refusal) {
    return switch (refusal) {
      case INVALID_ARGUMENT -> ErrorCode.ERROR_CODE_INVALID_ARGUMENT;
      case APPEND_ID_REUSED -> ErrorCode.ERROR_CODE_APPEND_ID_REUSED;
      case FATE_UNKNOWN -> ErrorCode.ERROR_CODE_FATE_UNKNOWN;
      case ORIGIN_DIVERGED -> ErrorCode.ERROR_CODE_ORIGIN_DIVERGED;
      case SEQUENCE_GAP -> ErrorCode.ERROR_CODE_SEQUENCE_GAP;
      case OUT_OF_RANGE -> ErrorCode.ERROR_CODE_OUT_OF_RANGE;
      case SCOPE_TOO_WIDE -> ErrorCode.ERROR_CODE_SCOPE_TOO_WIDE;
      case LOG_NOT_FOUND -> ErrorCode.ERROR_CODE_LOG_NOT_FOUND;
      case LOG_MOVING, OVERLOADED -> ErrorCode.ERROR_CODE_OVERLOADED;
      case TOO_MANY_TIMERS, INDEX_NOT_READY -> ErrorCode.ERROR_CODE_FAILED_PRECONDITION;
      case NOT_FOUNDED -> ErrorCode.ERROR_CODE_UNAVAILABLE;
    };
  }
}
