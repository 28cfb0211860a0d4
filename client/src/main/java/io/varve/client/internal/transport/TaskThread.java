package io.varve.client.internal.transport;

import org.jspecify.annotations.Nullable;

/**
 * One of the client's threads. Runs tasks one at a time, in the order in which they were handed in.
 * Thread-safe.
 */
public interface TaskThread {

  /** Something that will run later. */
  interface Timer {
    /** Keeps it from running, unless it has. */
    void cancel();
  }

  /**
   * Runs a task soon.
   *
   * @return false if the client is closed and the task never runs
   */
  boolean execute(Runnable task);

  /**
   * Runs a task after a time; at once if that is negative.
   *
   * @return null if the client is closed and the task never runs
   */
  @Nullable Timer schedule(Runnable task, long nanos);

  /** Whether the caller runs on this thread. */
  boolean isCurrent();
}
