package io.varve.node.pipeline;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Wakes one parked thread. Signalling an arrival costs only a volatile read while that thread is
 * awake or ignores arrivals.
 */
final class Doorbell {

  private static final int AWAKE = 0;

  /** Parked; any signal wakes the thread. */
  private static final int LISTENING = 1;

  /** Parked; only {@link #ring} wakes the thread. */
  private static final int IGNORING_ARRIVALS = 2;

  private final AtomicInteger state = new AtomicInteger(AWAKE);
  private volatile @Nullable Thread sleeper;

  /** Wakes the thread if it is waiting for new appends. */
  void ringForArrival() {
    if (state.get() == LISTENING) {
      ring();
    }
  }

  /** Wakes the thread unconditionally. */
  void ring() {
    if (state.getAndSet(AWAKE) != AWAKE) {
      LockSupport.unpark(sleeper);
    }
  }

  /**
   * Parks until a signal or the timeout; may return spuriously.
   *
   * @param wakeOnArrival whether {@link #ringForArrival()} wakes the thread
   * @param timeoutNanos 0 = no timeout
   * @param somethingToDo checked just before parking, so that no wake-up is lost
   */
  void await(boolean wakeOnArrival, long timeoutNanos, BooleanSupplier somethingToDo) {
    sleeper = Thread.currentThread();
    state.set(wakeOnArrival ? LISTENING : IGNORING_ARRIVALS);
    if (!somethingToDo.getAsBoolean()) {
      if (timeoutNanos == 0) {
        LockSupport.park(this);
      } else {
        LockSupport.parkNanos(this, timeoutNanos);
      }
    }
    state.set(AWAKE);
  }
}
