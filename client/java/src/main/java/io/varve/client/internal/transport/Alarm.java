package io.varve.client.internal.transport;

import io.grpc.Deadline;
import io.varve.client.internal.transport.TaskThread.Timer;
import org.jspecify.annotations.Nullable;

/** A single timer that runs a task at the earliest requested time. Confined to its thread. */
public final class Alarm {

  private final TaskThread thread;
  private final Deadline.Ticker clock;
  private final Runnable task;
  private @Nullable Timer timer;
  private long timerNanos;

  public Alarm(TaskThread thread, Deadline.Ticker clock, Runnable task) {
    this.thread = thread;
    this.clock = clock;
    this.task = task;
  }

  /** Schedules the task for this clock time, unless it is already scheduled earlier. */
  public void ringBy(long nanos) {
    if (timer != null && nanos - timerNanos >= 0) {
      return;
    }
    cancel();
    timerNanos = nanos;
    timer = thread.schedule(this::ring, nanos - clock.nanoTime());
  }

  public void cancel() {
    if (timer != null) {
      timer.cancel();
      timer = null;
    }
  }

  private void ring() {
    timer = null;
    task.run();
  }
}
