package io.varve.node.routing;

import java.time.Duration;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** Runs short tasks after a delay; simulations replace it. Thread-safe. */
@FunctionalInterface
public interface DelayedExecutor {

  static DelayedExecutor on(ScheduledExecutorService timer) {
    return (delay, task) -> {
      try {
        var _ = timer.schedule(task, delay.toNanos(), TimeUnit.NANOSECONDS);
      } catch (RejectedExecutionException e) {
        // The node is stopping, and its server ends every call.
      }
    };
  }

  void after(Duration delay, Runnable task);
}
