package io.varve.client.projections;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** A stop flag that also wakes a pausing thread. Thread-safe. */
final class StopSignal {

  private final CountDownLatch given = new CountDownLatch(1);

  /** Sets the flag permanently. */
  void give() {
    given.countDown();
  }

  boolean isGiven() {
    return given.getCount() == 0;
  }

  /**
   * Sleeps until the time elapses or the flag is set. An interrupt ends only the pause, because a
   * handler may have left it behind.
   */
  void pause(long millis) {
    try {
      boolean unused = given.await(millis, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      // A real stop request sets the flag before interrupting.
    }
  }
}
