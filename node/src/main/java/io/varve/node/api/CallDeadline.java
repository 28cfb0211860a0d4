package io.varve.node.api;

import io.grpc.Context;
import io.grpc.Deadline;
import io.varve.node.routing.DeadlineMargin;
import io.varve.node.scheduling.Time;
import java.util.concurrent.TimeUnit;

/** Computes call deadlines on the {@link System#nanoTime()} scale. */
final class CallDeadline {

  /** The timeout of a call without a deadline. */
  static final long DEFAULT_MILLIS = 10_000;

  private CallDeadline() {}

  /**
   * Returns the deadline of the current unary call or stream start. It is slightly before the gRPC
   * deadline, so that the precise error arrives before the client times out.
   */
  static long ofCurrentCall() {
    Deadline deadline = Context.current().getDeadline();
    if (deadline == null) {
      return inMillis(DEFAULT_MILLIS);
    }
    long left = deadline.timeRemaining(TimeUnit.MILLISECONDS);
    return inMillis(left - DeadlineMargin.marginMillis(left));
  }

  /** Returns the deadline of a streamed append that has just arrived. */
  static long ofStreamed(int timeoutMillis) {
    return inMillis(timeoutMillis == 0 ? DEFAULT_MILLIS : Integer.toUnsignedLong(timeoutMillis));
  }

  private static long inMillis(long millis) {
    return Time.SYSTEM.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
  }
}
