package io.varve.node.membership;

import io.varve.node.scheduling.Time;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Implements {@link Waits} with real threads and time. */
public final class ThreadWaits implements Waits {

  private boolean woken;

  @Override
  public synchronized void pause(long millis) throws InterruptedException {
    long deadline = Time.SYSTEM.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
    long left;
    while (!woken && (left = deadline - Time.SYSTEM.nanoTime()) > 0) {
      TimeUnit.NANOSECONDS.timedWait(this, left);
    }
    woken = false;
  }

  @Override
  public void sleep(long millis) throws InterruptedException {
    TimeUnit.MILLISECONDS.sleep(millis);
  }

  @Override
  public synchronized void wake() {
    woken = true;
    notifyAll();
  }

  @Override
  public <T> T await(CompletableFuture<T> result, Duration timeout)
      throws InterruptedException, ExecutionException, TimeoutException {
    return result.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
  }
}
