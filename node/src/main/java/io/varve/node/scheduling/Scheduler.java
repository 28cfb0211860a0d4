package io.varve.node.scheduling;

import java.util.concurrent.locks.LockSupport;

/**
 * Creates background jobs on one monotonic clock, which tests replace. Each job has its own thread,
 * so a long one never delays another. Thread-safe.
 */
public record Scheduler(Clock clock) {

  /** Runs in real time. Jobs with timeouts on peers, disks or callers use it even in tests. */
  public static final Scheduler SYSTEM = new Scheduler(new Clock() {});

  /** Monotonic time; by default the system's. */
  public interface Clock {
    default long nanoTime() {
      return System.nanoTime();
    }

    /** Blocks like {@link LockSupport#parkNanos}, until {@link #nanoTime} reaches a deadline. */
    default void parkUntil(long deadlineNanos) {
      LockSupport.parkNanos(deadlineNanos - nanoTime());
    }
  }

  /** Creates a job that has not started; its thread is called {@code varve-NAME}. */
  public Job job(String name) {
    return new Job(name, clock);
  }
}
