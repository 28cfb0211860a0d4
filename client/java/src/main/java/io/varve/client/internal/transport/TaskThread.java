package io.varve.client.internal.transport;

import org.jspecify.annotations.Nullable;

/** A client thread that runs tasks one at a time, in submission order. Thread-safe. */
public interface TaskThread {

  /** A scheduled task. */
  interface Timer {
    /** Cancels the task unless it has already run. */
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
