package io.varve.client.internal.transport;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/** Completes futures on the configured executor, or on the current thread if there is none. */
public final class Completions {

  private final @Nullable Executor executor;

  public Completions(Optional<Executor> executor) {
    this.executor = executor.orElse(null);
  }

  public <T> void complete(CompletableFuture<T> future, T result) {
    if (executor == null) {
      future.complete(result);
    } else {
      run(() -> future.complete(result));
    }
  }

  public void fail(CompletableFuture<?> future, Throwable error) {
    if (executor == null) {
      future.completeExceptionally(error);
    } else {
      run(() -> future.completeExceptionally(error));
    }
  }

  private void run(Runnable completion) {
    Executor to = executor;
    if (to == null) {
      completion.run();
      return;
    }
    try {
      to.execute(completion);
    } catch (RejectedExecutionException full) {
      // A result must not be lost because the executor is shut down or full.
      completion.run();
    }
  }
}
