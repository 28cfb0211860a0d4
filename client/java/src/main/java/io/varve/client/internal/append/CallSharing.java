package io.varve.client.internal.append;

import java.util.concurrent.TimeUnit;

/**
 * Decides whether a log's appends may share a call, and so its messages, with other logs.
 *
 * <p>A call has one flow-control window and ends at its first unknown outcome. So a log needs its
 * own if it could delay or interrupt the others, or could not retry after an interruption. It then
 * keeps that call until it is idle. Append thread only.
 */
final class CallSharing {
  private static final int MAX_OUTSTANDING = 16;
  private static final int MAX_APPEND_BYTES = 16 << 10;
  private static final long MIN_DEADLINE_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final boolean possible;
  private boolean allowed;

  CallSharing(String log, int maxAttempts) {
    // Within a message, an empty name means the first append's log.
    this.possible = !log.isEmpty() && maxAttempts > 1;
    this.allowed = possible;
  }

  /** Whether the waiting appends may be sent on a shared call. */
  boolean allows(AppendQueues queues, long now) {
    allowed &= queues.sent().size() + queues.waiting().size() <= MAX_OUTSTANDING;
    for (AppendOp op : queues.waiting()) {
      allowed &=
          op.naming != AppendOp.Naming.NONE
              && op.size() <= MAX_APPEND_BYTES
              && op.deadlineNanos - now >= MIN_DEADLINE_NANOS;
    }
    return allowed;
  }

  /** Called when the log has become idle. */
  void reset() {
    allowed = possible;
  }
}
