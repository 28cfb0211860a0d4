package io.varve.node.membership;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;

/** How the formation waits: for time, for news, for answers. A simulation has its own. */
public interface Waits {

  /** Now, on the scale of {@link System#nanoTime()}. */
  long nanoTime();

  /** Waits; less long when somebody calls {@link #wake}, or did since the last pause. */
  void pause(long millis) throws InterruptedException;

  /** Waits, whoever calls {@link #wake}. */
  void sleep(long millis) throws InterruptedException;

  /** Ends a pause, now or the next one. Any thread. */
  void wake();

  /** Waits for a result, for so long at most. */
  <T> T await(CompletableFuture<T> result, Duration patience)
      throws InterruptedException, ExecutionException, TimeoutException;
}
