package io.varve.node.raft;

import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.util.AwaitForSignal;

/**
 * A signal for a single waiter that is not lost if it arrives before the wait. Pending signals are
 * coalesced. Thread-safe.
 */
final class StickySignal extends AwaitForSignal {

  private final Semaphore signals = new Semaphore(0);

  StickySignal(String name) {
    super(name);
  }

  @Override
  public void await() throws InterruptedException {
    signals.acquire();
    signals.drainPermits();
  }

  @Override
  public boolean await(long time, TimeUnit unit) throws InterruptedException {
    boolean signalled = signals.tryAcquire(Math.max(0, time), unit);
    signals.drainPermits();
    return signalled;
  }

  @Override
  public void signal() {
    signals.release();
  }
}
