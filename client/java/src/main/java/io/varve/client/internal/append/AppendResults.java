package io.varve.client.internal.append;

import io.varve.client.AppendResult;
import io.varve.client.LogIdentityMismatchException;
import io.varve.client.VarveException;
import io.varve.client.internal.transport.Completions;
import io.varve.client.internal.transport.Convert;
import io.varve.client.internal.transport.Failure;
import io.varve.client.internal.transport.LogState;
import io.varve.proto.v1.AppendStreamResponse;
import org.jspecify.annotations.Nullable;

/** Completes each append exactly once and releases its capacity. Append thread only. */
final class AppendResults {

  private final OpenAppends openAppends;
  private final Completions completions;
  private final LogState log;

  AppendResults(OpenAppends openAppends, Completions completions, LogState log) {
    this.openAppends = openAppends;
    this.completions = completions;
    this.log = log;
  }

  /**
   * Completes an append with a success or conflict response.
   *
   * @return false if the response has a different log identity, which fails the append
   */
  boolean complete(AppendOp op, AppendStreamResponse response) {
    // A replayed result has a different identity only if that log was restored from ours.
    boolean restored =
        response.getAppended().getReplayed() && log.isAnother(response.getLogIdentity());
    if (!restored) {
      try {
        log.learn(response.getLogIdentity(), response.getAppended().getLastPosition());
      } catch (VarveException mismatch) {
        fail(op, mismatch);
        return false;
      }
    }
    AppendResult result =
        response.hasAppended()
            ? Convert.appended(response.getAppended())
            : Convert.conflict(response.getConflict());
    if (op.open) {
      free(op);
      completions.complete(op, result);
    }
    return true;
  }

  /** Fails an append unless it is already complete. */
  void fail(AppendOp op, VarveException error) {
    if (op.open) {
      free(op);
      completions.fail(op, error);
    }
  }

  /**
   * Returns whether to send an append, finishing it if it was cancelled or has expired.
   *
   * @param connectFailure the reason why there is no stream, or null
   */
  boolean stillWanted(AppendOp op, long now, @Nullable Failure connectFailure) {
    if (!op.open) {
      return false;
    }
    if (op.isDone()) { // cancelled by its caller
      free(op);
      return false;
    }
    // The application has accepted a restored log meanwhile, whose versions are other events.
    if (log.isAnother(op.conditionsLog)) {
      String why = "the log was replaced while this append was waiting";
      VarveException mismatch = new LogIdentityMismatchException(why);
      fail(op, op.maybeCommitted ? op.outcomeUnknown(why, mismatch) : mismatch);
    }
    failIfExpired(op, now, connectFailure);
    return op.open;
  }

  /**
   * Fails an incomplete append whose deadline has passed.
   *
   * @param connectFailure the reason why there is no stream, or null
   */
  void failIfExpired(AppendOp op, long now, @Nullable Failure connectFailure) {
    if (op.open && op.deadlineNanos - now <= 0) {
      fail(op, AppendRetry.expired(op, connectFailure));
    }
  }

  private void free(AppendOp op) {
    op.open = false;
    openAppends.remove(op.size());
  }
}
