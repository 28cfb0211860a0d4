package io.varve.client.internal.transport;

import io.varve.client.DeadlineExceededException;
import io.varve.client.UnavailableException;
import io.varve.client.VarveException;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Waits for futures on behalf of blocking methods. */
public final class BlockingWait {

  private BlockingWait() {}

  /**
   * Waits for the future's result.
   *
   * @throws VarveException if the future fails or the timeout expires
   */
  public static <T> T await(CompletableFuture<T> future, long timeoutNanos) {
    try {
      return future.get(timeoutNanos, TimeUnit.NANOSECONDS);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new UnavailableException("interrupted while waiting", interrupted);
    } catch (TimeoutException late) {
      throw new DeadlineExceededException(
          "no answer within " + TimeUnit.NANOSECONDS.toMillis(timeoutNanos) + " ms", late);
    } catch (ExecutionException failed) {
      throw rethrown(failed.getCause());
    }
  }

  /** Waits without a timeout, for a future that has its own deadline. */
  public static <T> T await(CompletableFuture<T> future) throws InterruptedException {
    try {
      return future.get();
    } catch (ExecutionException failed) {
      throw rethrown(failed.getCause());
    } catch (CancellationException cancelled) {
      throw new UnavailableException("cancelled", cancelled);
    }
  }

  private static RuntimeException rethrown(Throwable failure) {
    if (failure instanceof VarveException varve) {
      // The exception was created on a network thread; add the caller's stack trace.
      varve.addSuppressed(new WaitingTrace());
      return varve;
    }
    return new IllegalStateException(failure);
  }

  /** Carries the caller's stack trace. */
  private static final class WaitingTrace extends Exception {
    private static final long serialVersionUID = 1L;

    WaitingTrace() {
      super("waited for here");
    }
  }
}
