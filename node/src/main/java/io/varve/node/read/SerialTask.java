package io.varve.node.read;

import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A task that any thread may schedule and that never runs concurrently with itself. If scheduled
 * while running, it is queued again behind the executor's other tasks. The executor must run every
 * submitted task.
 */
abstract class SerialTask {

  private final Executor executor;
  private final AtomicInteger asked = new AtomicInteger();

  SerialTask(Executor executor) {
    this.executor = executor;
  }

  /** Requests a run. Never blocks. */
  final void schedule() {
    if (asked.getAndIncrement() == 0) {
      executor.execute(this::run);
    }
  }

  private void run() {
    int seen = asked.get();
    work();
    if (asked.addAndGet(-seen) != 0) {
      executor.execute(this::run);
    }
  }

  /** Does the pending work. Must not throw. */
  abstract void work();
}
