package io.varve.client.internal.append;

import java.util.concurrent.TimeUnit;

/**
 * Chooses how long a node may take for an attempt. Append thread only.
 *
 * <p>A stream can end when an append times out in flight. The oldest append of a backlog always has
 * almost no time left, and would end each new stream in turn. So once a stream has failed, no
 * attempt times out before the backlog's last deadline. Callers still get their results at their
 * own deadlines.
 */
final class AttemptTimeouts {

  /** The most of an append's deadline that is reserved for the response to travel back. */
  private static final long MAX_MARGIN_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /** Limits how long after its caller's deadline a node may still start an append. */
  private static final long MAX_EXTENSION_NANOS = TimeUnit.SECONDS.toNanos(10);

  private long minDeadlineNanos;

  AttemptTimeouts(long now) {
    this.minDeadlineNanos = now;
  }

  /** Extends the timeouts of later attempts to the last deadline of {@code backlog}. */
  void extendTo(Iterable<AppendOp> backlog, long now) {
    long extension = minDeadlineNanos - now;
    for (AppendOp op : backlog) {
      extension = Math.max(extension, op.deadlineNanos - now);
    }
    minDeadlineNanos = now + Math.min(extension, MAX_EXTENSION_NANOS);
  }

  /** Begins an attempt, and returns how many milliseconds the node may take. */
  int begin(AppendOp op, long now) {
    long remaining = Math.max(op.deadlineNanos - now, minDeadlineNanos - now);
    op.sentNanos = now;
    op.answerDueNanos = now + remaining;
    // Give the node a slightly shorter timeout, so that its response, which may be definite,
    // arrives before the caller's deadline.
    long node = remaining - Math.min(MAX_MARGIN_NANOS, remaining / 10);
    return (int) Math.min(Math.max(1, TimeUnit.NANOSECONDS.toMillis(node)), Integer.MAX_VALUE);
  }
}
