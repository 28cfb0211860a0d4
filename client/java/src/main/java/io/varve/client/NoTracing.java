package io.varve.client;

import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Runs work without tracing it. */
enum NoTracing implements Tracing, Tracing.Span, Tracing.Captured {
  INSTANCE;

  @Override
  public <E extends Exception> void run(Work<E> work) throws E {
    work.run();
  }

  @Override
  public <T> T call(Supplier<T> work) {
    return work.get();
  }

  @Override
  public <T> CompletableFuture<T> callAsync(Supplier<CompletableFuture<T>> work) {
    return work.get();
  }
}
