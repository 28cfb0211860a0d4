package io.varve.client.internal.append;

import io.varve.client.DeadlineExceededException;
import io.varve.client.FateUnknownException;
import io.varve.client.InternalException;
import io.varve.client.OriginDivergedException;
import io.varve.client.OutcomeUnknownException;
import io.varve.client.OverloadedException;
import io.varve.client.SequenceGapException;
import io.varve.client.UnavailableException;
import io.varve.client.VarveException;
import io.varve.client.internal.transport.Failure;
import org.jspecify.annotations.Nullable;

/** Decides whether to retry a failed append, and which error to report if not. No side effects. */
final class AppendRetry {

  enum Next {
    /** Retry with the same identity. */
    SEND_AGAIN,
    /** Another attempt, under a new append id: nothing can have committed under the old one. */
    SEND_AGAIN_RENAMED,
    /** No further attempt. */
    GIVE_UP
  }

  private AppendRetry() {}

  /**
   * Decides after an error response.
   *
   * @param isBehindOneOfItsBuffer whether an earlier run of the same buffer will be retried
   */
  static Next refused(
      AppendOp op, Failure failure, boolean isBehindOneOfItsBuffer, int maxAttempts) {
    if (failure.exception() instanceof FateUnknownException
        && op.naming == AppendOp.Naming.AUTOMATIC
        && !op.maybeCommitted) {
      // Our known head was older than the deduplication window, because the client idled while
      // others appended. Every attempt definitely appended nothing, so a new id is safe.
      return Next.SEND_AGAIN_RENAMED;
    }
    if (!op.open || op.attempts >= maxAttempts) {
      return Next.GIVE_UP;
    }
    boolean gapWillClose =
        failure.exception() instanceof SequenceGapException && isBehindOneOfItsBuffer;
    return gapWillClose || (failure.retriable() && op.mayBeSentAgain())
        ? Next.SEND_AGAIN
        : Next.GIVE_UP;
  }

  /** Decides after the stream ended without a response to the append. */
  static Next unanswered(AppendOp op, int maxAttempts) {
    return op.mayBeSentAgain() && op.attempts < maxAttempts && !op.isDone()
        ? Next.SEND_AGAIN
        : Next.GIVE_UP;
  }

  /** Decides after no node was found. */
  static Next notSent(AppendOp op, Failure failure, int maxAttempts) {
    return failure.retriable() && op.attempts < maxAttempts ? Next.SEND_AGAIN : Next.GIVE_UP;
  }

  /**
   * Returns the error to report after the last attempt.
   *
   * @param cause that attempt's failure
   */
  static VarveException givenUp(AppendOp op, VarveException cause) {
    // These errors are definite for this attempt. That suffices for a buffer's run, because events
    // that have committed are skipped when it is resent.
    boolean certain =
        cause instanceof FateUnknownException
            || cause instanceof SequenceGapException
            || cause instanceof OriginDivergedException;
    if (!op.maybeCommitted || certain) {
      return cause;
    }
    boolean asIs = cause instanceof OutcomeUnknownException || cause instanceof InternalException;
    return op.outcomeUnknown(
        asIs ? cause.getMessage() : "the answer was lost: " + ofOneAttempt(cause), cause);
  }

  /**
   * Returns the error to report when the deadline has passed.
   *
   * @param trouble the reason why there is no stream, or null
   */
  static VarveException expired(AppendOp op, @Nullable Failure trouble) {
    Failure last = op.lastFailure == null ? trouble : op.lastFailure;
    VarveException cause = last == null ? null : last.exception();
    String why = cause == null ? "" : ": " + cause.getMessage();
    if (op.maybeCommitted) {
      return op.outcomeUnknown(
          "no answer within the deadline" + (cause == null ? "" : ": " + ofOneAttempt(cause)),
          cause);
    }
    if (cause instanceof OverloadedException) {
      return cause;
    }
    return cause == null
        ? new DeadlineExceededException("not sent within the deadline", null)
        : new UnavailableException("not appended within the deadline" + why, cause);
  }

  /** Strips the node's "nothing was appended", because an earlier attempt may have committed. */
  private static String ofOneAttempt(VarveException failure) {
    return String.valueOf(failure.getMessage()).replace("; nothing was appended", "");
  }
}
