package io.varve.client.internal.projections.time;

import java.time.Duration;

/** A stop flag that also wakes a pausing thread. Thread-safe. */
public final class StopSignal {

  private final Clock clock;
  private volatile boolean requested;

  public StopSignal(Clock clock) {
    this.clock = clock;
  }

  /** Sets the flag permanently. */
  public synchronized void request() {
    requested = true;
    notifyAll();
  }

  public boolean isRequested() {
    return requested;
  }

  /**
   * Sleeps until the time elapses or the flag is set. An interrupt ends only the pause, because a
   * handler may have left it behind.
   */
  public synchronized void pause(Duration time) {
    try {
      clock.await(this, Thread.interrupted() ? 0 : time.toNanos(), this::isRequested);
    } catch (InterruptedException e) {
      // A real stop request sets the flag before interrupting.
    }
  }
}
