package io.varve.node.raft;

import java.util.concurrent.TimeUnit;

/**
 * Decides how long a leader waits to piggyback a new commit index on the next entry before sending
 * it separately. Subscribers on followers see the same delay. Thread-safe.
 */
final class CommitHold {
  /** The log is busy if entries are sent within this time of the previous reply. */
  private static final long CLOSELY_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

  private static final long HOLD_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  /** This many appends in an entry imply many callers, who take longer to send their next. */
  static final int CROWD = 16;

  private static final long CROWD_NANOS = TimeUnit.MILLISECONDS.toNanos(25);

  private volatile boolean crowded;

  /** Records the number of appends in the next entry. */
  void expect(int appends) {
    crowded = appends >= CROWD;
  }

  /**
   * Returns how long to hold the commit index after sending entries; 0 on an idle log.
   *
   * @param gapNanos time since the reply to the previous entries; 0 if it is outstanding
   */
  long nanosAfter(long gapNanos) {
    if (crowded) {
      return gapNanos < CROWD_NANOS ? CROWD_NANOS : 0;
    }
    return gapNanos < CLOSELY_NANOS ? HOLD_NANOS : 0;
  }
}
