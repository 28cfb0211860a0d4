package io.varve.testing.nodes;

import io.varve.node.scheduling.Time;

/** A fast clock that holds up the index job, which would finish a small build at once. */
public final class IndexJobClock implements Time {
  private final FastClock clock = new FastClock();
  private boolean held = true;

  public synchronized void hold(boolean hold) {
    held = hold;
    notifyAll();
  }

  @Override
  public synchronized long nanoTime() {
    try {
      while (held && Thread.currentThread().getName().equals("varve-indexes")) {
        wait();
      }
    } catch (InterruptedException closed) {
      Thread.currentThread().interrupt();
    }
    return clock.nanoTime();
  }

  @Override
  public void parkUntil(long deadlineNanos) {
    clock.parkUntil(deadlineNanos);
  }
}
