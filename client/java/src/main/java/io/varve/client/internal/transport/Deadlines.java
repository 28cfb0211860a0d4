package io.varve.client.internal.transport;

import io.varve.client.ClientClosedException;
import io.varve.client.DeadlineExceededException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Fails futures that are not complete in time. Thread-safe. */
public final class Deadlines {

  private final TaskThread thread;
  private final Completions completions;

  public Deadlines(TaskThread thread, Completions completions) {
    this.thread = thread;
    this.completions = completions;
  }

  /**
   * Fails a future after a time, or at once if the client is closed.
   *
   * @param what begins the message, such as "the head was not read"
   */
  public void failAfter(CompletableFuture<?> waiting, Duration deadline, String what) {
    Runnable fail =
        () ->
            completions.fail(
                waiting,
                new DeadlineExceededException(
                    what + " within " + deadline.toMillis() + " ms", null));
    TaskThread.Timer timer = thread.schedule(fail, deadline.toNanos());
    if (timer == null) {
      completions.fail(waiting, new ClientClosedException("the client is closed"));
    } else {
      CompletableFuture<?> _ = waiting.whenComplete((done, failure) -> timer.cancel());
    }
  }
}
