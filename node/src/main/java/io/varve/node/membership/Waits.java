package io.varve.node.membership;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;

/** The blocking operations of formation, replaceable in simulations. */
public interface Waits {

  /** Sleeps, but returns early if {@link #wake} was called since the last pause ended. */
  void pause(long millis) throws InterruptedException;

  /** Sleeps, ignoring {@link #wake}. */
  void sleep(long millis) throws InterruptedException;

  /** Ends the current or next pause. Thread-safe. */
  void wake();

  /** Waits for a result, with a timeout. */
  <T> T await(CompletableFuture<T> result, Duration timeout)
      throws InterruptedException, ExecutionException, TimeoutException;
}
