package io.varve.client.internal.append;

import io.varve.client.AppendResult;
import io.varve.client.VarveException;
import io.varve.client.internal.transport.Completions;
import io.varve.client.internal.transport.Convert;
import io.varve.client.internal.transport.Failure;
import io.varve.client.internal.transport.LogState;
import io.varve.proto.v1.AppendStreamResponse;
import org.jspecify.annotations.Nullable;

/**
 * Gives each append its result or its error, once, and frees its place for another. Belongs to the
 * append thread.
 */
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
   * Completes an append with the answer that it has landed or conflicts.
   *
   * @return false if the answer is from another log than the client's; the append fails then
   */
  boolean complete(AppendOp op, AppendStreamResponse response) {
    // A node replays an answer of another log only if its own was restored from that one.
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

  /** Fails an append, unless it has its answer already. */
  void fail(AppendOp op, VarveException error) {
    if (op.open) {
      free(op);
      completions.fail(op, error);
    }
  }

  /**
   * Whether an append is still to be sent. One that was cancelled, or whose deadline has passed,
   * ends here.
   *
   * @param connectFailure why the client has no stream, if it has none
   */
  boolean stillWanted(AppendOp op, long now, @Nullable Failure connectFailure) {
    if (!op.open) {
      return false;
    }
    if (op.isDone()) { // cancelled by its caller
      free(op);
      return false;
    }
    failIfExpired(op, now, connectFailure);
    return op.open;
  }

  /**
   * Fails an append whose deadline has passed, unless it has its answer already.
   *
   * @param connectFailure why the client has no stream, if it has none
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
