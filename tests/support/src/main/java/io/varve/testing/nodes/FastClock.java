package io.varve.testing.nodes;

import io.varve.node.scheduling.Time;
import java.util.concurrent.locks.LockSupport;

/** Runs ten times as fast as real time, so that tests wait less for retention and purges. */
public final class FastClock implements Time {

  private static final int SPEED = 10;

  private final long start = System.nanoTime();

  @Override
  public long nanoTime() {
    return (System.nanoTime() - start) * SPEED;
  }

  @Override
  public void parkUntil(long deadlineNanos) {
    LockSupport.parkNanos((deadlineNanos - nanoTime()) / SPEED);
  }
}
