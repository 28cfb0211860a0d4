package io.varve.client.projections;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** Tells a thread to end, also while it waits. Thread-safe. */
final class StopSignal {

  private final CountDownLatch given = new CountDownLatch(1);

  /** Gives the signal, for good. */
  void give() {
    given.countDown();
  }

  boolean isGiven() {
    return given.getCount() == 0;
  }

  /**
   * Waits for so long, or until the signal is given. An interrupt only ends the pause: a handler
   * may have left it behind.
   */
  void pause(long millis) {
    try {
      boolean unused = given.await(millis, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      // Whoever wants the thread to end gives the signal first.
    }
  }
}
