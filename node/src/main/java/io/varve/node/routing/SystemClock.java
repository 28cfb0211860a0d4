package io.varve.node.routing;

import io.varve.node.scheduling.ThreadPools;
import java.time.Duration;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** The system clock with a timer thread. */
final class SystemClock implements RoutingClock {

  private final ScheduledExecutorService timer = ThreadPools.timer("append-timer");

  @Override
  public long nanoTime() {
    return System.nanoTime();
  }

  @Override
  public void after(Duration pause, Runnable task) {
    try {
      var unused = timer.schedule(task, pause.toNanos(), TimeUnit.NANOSECONDS);
    } catch (RejectedExecutionException e) {
      // Closed: the node is stopping, and its server ends every call.
    }
  }

  @Override
  public void close() {
    timer.shutdownNow();
  }
}
