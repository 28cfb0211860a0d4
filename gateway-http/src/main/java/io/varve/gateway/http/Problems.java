package io.varve.gateway.http;

import com.linecorp.armeria.common.ShuttingDownException;
import com.linecorp.armeria.common.stream.ClosedStreamException;
import io.varve.client.AmbiguousLogException;
import io.varve.client.ConflictException;
import io.varve.client.EventsGoneException;
import io.varve.client.FailedPreconditionException;
import io.varve.client.InvalidArgumentException;
import io.varve.client.LogMovedException;
import io.varve.client.OverloadedException;
import io.varve.client.PermissionDeniedException;
import io.varve.client.SequenceGapException;
import io.varve.client.UnauthenticatedException;
import io.varve.client.VarveException;
import io.varve.client.internal.json.JsonSyntaxException;
import io.varve.client.internal.text.Printable;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Maps exceptions to problems. Thread-safe. */
public final class Problems {
  private static final Logger LOG = LoggerFactory.getLogger(Problems.class);

  /** The retry delay when the cluster has no leader: about the length of an election. */
  private static final Duration ELECTION = Duration.ofSeconds(1);

  /** The retry delay when an operator must act. */
  private static final Duration RECONFIGURATION = Duration.ofSeconds(5);

  private static final long LOG_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final AtomicLong LOGGED_NANOS =
      new AtomicLong(System.nanoTime() - LOG_INTERVAL_NANOS);

  private Problems() {}

  /** Maps a failure to a problem. Unexpected failures are logged and become {@code INTERNAL}. */
  public static Problem of(Throwable failure) {
    Throwable cause = unwrap(failure);
    if (cause instanceof ProblemException known) {
      return known.problem();
    }
    if (cause instanceof ConflictException conflict) {
      return Problem.conflict(conflict.conflict());
    }
    if (cause instanceof PermissionDeniedException || cause instanceof UnauthenticatedException) {
      return internal("the cluster denied this gateway access; check its cluster.token", cause);
    }
    if (cause instanceof EventsGoneException gone) {
      return Problem.of(ProblemCode.EVENTS_MISSING, gone.getMessage() + ": missing=true");
    }
    if (cause instanceof LogMovedException moved) {
      return Problem.of(ProblemCode.LOG_MOVED, String.valueOf(moved.getMessage()))
          .retryAfter(RECONFIGURATION);
    }
    if (cause instanceof AmbiguousLogException) {
      // The exception's message has node addresses. At 503, devices keep their events.
      return Problem.of(
              ProblemCode.UNAVAILABLE,
              "a log of this name is open in two of the gateway's clusters; an operator must choose one")
          .retryAfter(RECONFIGURATION);
    }
    if (cause instanceof CancellationException || cause instanceof ClosedStreamException) {
      // The client has gone, so this is not an error to log.
      return Problem.of(ProblemCode.UNAVAILABLE, "the request was cancelled");
    }
    if (cause instanceof VarveException varve) {
      return of(varve);
    }
    if (cause instanceof JsonSyntaxException syntax) {
      return Problem.of(ProblemCode.INVALID_ARGUMENT, String.valueOf(syntax.getMessage()));
    }
    if (cause instanceof ShuttingDownException) {
      return Problem.of(ProblemCode.UNAVAILABLE, "the gateway is stopping: try another one")
          .retryAfter(ELECTION);
    }
    return internal("unexpected error while handling a request", cause);
  }

  /**
   * Turns a failed precondition into a 409, for requests whose caller can cause one, as by naming
   * an unknown index. Elsewhere it is an internal error. Other failures keep their meaning.
   */
  public static RuntimeException exposePrecondition(Throwable failure) {
    Throwable cause = unwrap(failure);
    return cause instanceof FailedPreconditionException
            && !(cause instanceof LogMovedException || cause instanceof AmbiguousLogException)
        ? new ProblemException(
            Problem.of(ProblemCode.FAILED_PRECONDITION, String.valueOf(cause.getMessage())))
        : new CompletionException(cause);
  }

  private static Problem internal(String what, Throwable cause) {
    LOG.error(what, cause);
    return Problem.of(ProblemCode.INTERNAL, "internal error; see the gateway's log");
  }

  /**
   * Creates a problem that leaves out its cause, which may name nodes, addresses or files. The
   * cause is logged instead, at most once a second, since an outage fails every request.
   */
  public static Problem withoutCause(ProblemCode code, String detail, Throwable cause) {
    warnSometimes(detail + ": " + cause.getMessage());
    return Problem.of(code, detail);
  }

  /** Creates and logs a problem that lasts until an operator acts. Devices keep their events. */
  static Problem unconfigured(String detail) {
    warnSometimes(Printable.line(detail));
    return Problem.of(ProblemCode.UNAVAILABLE, detail).retryAfter(RECONFIGURATION);
  }

  private static void warnSometimes(String message) {
    long logged = LOGGED_NANOS.get();
    long now = System.nanoTime();
    if (now - logged >= LOG_INTERVAL_NANOS && LOGGED_NANOS.compareAndSet(logged, now)) {
      LOG.warn("{}", message);
    }
  }

  /** Removes the exceptions that futures wrap around a failure. */
  public static Throwable unwrap(Throwable failure) {
    Throwable cause = failure;
    while ((cause instanceof CompletionException || cause instanceof ExecutionException)
        && cause.getCause() != null) {
      cause = cause.getCause();
    }
    return cause;
  }

  private static Problem of(VarveException failure) {
    Problem problem =
        generalDetail(failure)
            .map(detail -> withoutCause(code(failure), detail, failure))
            .orElseGet(() ->
                Problem.of(code(failure), String.valueOf(failure.getMessage()), failure.field()));
    if (failure instanceof OverloadedException overloaded) {
      return problem.retryAfter(overloaded.retryAfter());
    }
    if (failure instanceof InvalidArgumentException invalid) {
      return invalid.violation().map(problem::violation).orElse(problem);
    }
    if (failure instanceof SequenceGapException gap) {
      return problem.expectedSeq(gap.expectedSequence());
    }
    return problem.code() == ProblemCode.UNAVAILABLE ? problem.retryAfter(ELECTION) : problem;
  }

  /** Replaces the messages that are about the cluster, and not about the request. */
  private static Optional<String> generalDetail(VarveException failure) {
    return Optional.ofNullable(
        switch (failure.code()) {
          case UNAVAILABLE, CLIENT_CLOSED -> "the cluster is unavailable";
          case DEADLINE_EXCEEDED -> "the cluster did not answer in time";
          case OUTCOME_UNKNOWN ->
              "the cluster did not confirm the request, which may have taken effect";
          case STORAGE_FULL -> "the cluster has no disk space";
          case INTERNAL -> "internal error; see the gateway's log";
          default -> null;
        });
  }

  /** The cluster rejecting the gateway itself is not the caller's error, so it maps to INTERNAL. */
  private static ProblemCode code(VarveException failure) {
    return switch (failure.code()) {
      case INVALID_ARGUMENT -> ProblemCode.INVALID_ARGUMENT;
      case APPEND_ID_REUSED -> ProblemCode.APPEND_ID_REUSED;
      case FATE_UNKNOWN -> ProblemCode.FATE_UNKNOWN;
      case OUT_OF_RANGE -> ProblemCode.OUT_OF_RANGE;
      case SCOPE_TOO_WIDE -> ProblemCode.SCOPE_TOO_WIDE;
      case OVERLOADED -> ProblemCode.OVERLOADED;
      case STORAGE_FULL -> ProblemCode.STORAGE_FULL;
      case UNAVAILABLE, CLIENT_CLOSED -> ProblemCode.UNAVAILABLE;
      case OUTCOME_UNKNOWN -> ProblemCode.OUTCOME_UNKNOWN;
      case LOG_NOT_FOUND -> ProblemCode.LOG_NOT_FOUND;
      case GROUP_NOT_FOUND -> ProblemCode.GROUP_NOT_FOUND;
      case LOG_IDENTITY_MISMATCH -> ProblemCode.LOG_IDENTITY_MISMATCH;
      case ORIGIN_DIVERGED -> ProblemCode.ORIGIN_DIVERGED;
      case SEQUENCE_GAP -> ProblemCode.SEQUENCE_GAP;
      case DEADLINE_EXCEEDED -> ProblemCode.DEADLINE_EXCEEDED;
      case UNIMPLEMENTED -> ProblemCode.UNIMPLEMENTED;
      case CONFLICT -> ProblemCode.CONFLICT;
      case PERMISSION_DENIED, UNAUTHENTICATED, FAILED_PRECONDITION, INTERNAL ->
          ProblemCode.INTERNAL;
    };
  }
}
