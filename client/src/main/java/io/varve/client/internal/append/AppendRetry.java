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

/**
 * Decides whether an append is sent again after an attempt that did not succeed, and what its
 * caller is told if not. Changes nothing.
 */
final class AppendRetry {

  /** What follows. */
  enum Next {
    /** Another attempt, as the same append. */
    SEND_AGAIN,
    /** Another attempt, under a new append id: nothing can have landed under the old one. */
    SEND_AGAIN_RENAMED,
    /** No further attempt. */
    GIVE_UP
  }

  private AppendRetry() {}

  /**
   * A node has refused the append.
   *
   * @param isBehindOneOfItsBuffer whether an earlier run of the same buffer will be sent again
   * @param maxAttempts how often an append is tried at all
   */
  static Next refused(
      AppendOp op, Failure failure, boolean isBehindOneOfItsBuffer, int maxAttempts) {
    if (failure.exception() instanceof FateUnknownException
        && op.naming == AppendOp.Naming.AUTOMATIC
        && op.sends == 1) {
      // Only the head we knew was too old (the client idled while others appended a whole window):
      // this attempt, the only one, certainly appended nothing, so it may get a newer name.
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

  /** The stream over which the append was sent has ended without an answer. */
  static Next unanswered(AppendOp op, int maxAttempts) {
    return op.mayBeSentAgain() && op.attempts < maxAttempts && !op.isDone()
        ? Next.SEND_AGAIN
        : Next.GIVE_UP;
  }

  /** No node was found to send the append to. */
  static Next notSent(AppendOp op, Failure failure, int maxAttempts) {
    return failure.retriable() && op.attempts < maxAttempts ? Next.SEND_AGAIN : Next.GIVE_UP;
  }

  /**
   * What the caller is told when there is no further attempt.
   *
   * @param cause why the last one failed
   */
  static VarveException givenUp(AppendOp op, VarveException cause) {
    // These say for certain what became of this attempt, and of a run nothing more is ever needed:
    // what landed of it is skipped when it is sent again.
    boolean certain =
        cause instanceof FateUnknownException
            || cause instanceof SequenceGapException
            || cause instanceof OriginDivergedException;
    if (!op.maybeLanded || certain) {
      return cause;
    }
    boolean asIs = cause instanceof OutcomeUnknownException || cause instanceof InternalException;
    return op.outcomeUnknown(
        asIs ? cause.getMessage() : "the answer was lost: " + ofOneAttempt(cause), cause);
  }

  /**
   * What the caller is told when the append's deadline has passed.
   *
   * @param trouble why there is no stream now; null = there is one
   */
  static VarveException expired(AppendOp op, @Nullable Failure trouble) {
    Failure last = op.lastFailure == null ? trouble : op.lastFailure;
    VarveException cause = last == null ? null : last.exception();
    String why = cause == null ? "" : ": " + cause.getMessage();
    if (op.maybeLanded) {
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

  /** A node speaks of the attempt that it saw; an earlier one may have landed. */
  private static String ofOneAttempt(VarveException failure) {
    return String.valueOf(failure.getMessage()).replace("; nothing was appended", "");
  }
}
