package io.varve.node.raft;

import java.util.concurrent.TimeUnit;

/**
 * How long a leader waits for the next entry to tell followers of a commit, before it sends them a
 * message for that alone. Their subscribers wait as long. Thread-safe.
 */
final class CommitHold {
  /** Entries follow closely if they are sent so soon after the answer to those before. */
  private static final long CLOSELY_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

  private static final long HOLD_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  /** An entry with so many appends has many callers, which take longer to come back. */
  static final int CROWD = 16;

  private static final long CROWD_NANOS = TimeUnit.MILLISECONDS.toNanos(25);

  private volatile boolean crowded;

  /** The next entry has so many appends. */
  void expect(int appends) {
    crowded = appends >= CROWD;
  }

  /**
   * The wait after entries were sent; 0 on a quiet log.
   *
   * @param gapNanos since the answer to the entries before them; 0 if that is still to come
   */
  long nanosAfter(long gapNanos) {
    if (crowded) {
      return gapNanos < CROWD_NANOS ? CROWD_NANOS : 0;
    }
    return gapNanos < CLOSELY_NANOS ? HOLD_NANOS : 0;
  }
}
