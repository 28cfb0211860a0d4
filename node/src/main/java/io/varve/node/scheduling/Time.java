package io.varve.node.scheduling;

import java.util.concurrent.locks.LockSupport;

/**
 * The node's monotonic clock, which tests replace. The time of day is a {@link
 * java.time.InstantSource}. Thread-safe.
 */
@FunctionalInterface
public interface Time {

  /** Real time. Timeouts on real peers, disks and callers use it even in tests. */
  Time SYSTEM = System::nanoTime;

  /** Nanoseconds since an arbitrary origin. */
  long nanoTime();

  /** Blocks like {@link LockSupport#parkNanos}, until {@link #nanoTime} reaches a deadline. */
  default void parkUntil(long deadlineNanos) {
    LockSupport.parkNanos(deadlineNanos - nanoTime());
  }
}
