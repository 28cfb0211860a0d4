package io.varve.pekko;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import scala.Function1;
import scala.Option;
import scala.concurrent.CanAwait;
import scala.concurrent.ExecutionContext;
import scala.concurrent.Future;
import scala.concurrent.Promise;
import scala.concurrent.duration.Duration;
import scala.util.Try;

/**
 * A result for Pekko, whose Java plugins return Scala's {@code Future} in version 1, and {@code
 * CompletionStage} in version 2. Being both lets one method implement both signatures.
 */
final class PluginResult<T> extends CompletableFuture<T> implements Future<T> {
  private final Promise<T> promise = Promise.apply();

  private PluginResult() {}

  static <T> PluginResult<T> of(CompletionStage<T> stage) {
    PluginResult<T> result = new PluginResult<>();
    stage.whenComplete((value, failure) -> {
      if (failure == null) {
        result.promise.success(value);
        result.complete(value);
      } else {
        Throwable explained = Futures.explain(failure);
        result.promise.failure(explained);
        result.completeExceptionally(explained);
      }
    });
    return result;
  }

  @Override
  public <U> void onComplete(Function1<Try<T>, U> action, ExecutionContext executor) {
    promise.future().onComplete(action, executor);
  }

  @Override
  public boolean isCompleted() {
    return promise.isCompleted();
  }

  @Override
  public Option<Try<T>> value() {
    return promise.future().value();
  }

  @Override
  public <S> Future<S> transform(Function1<Try<T>, Try<S>> function, ExecutionContext executor) {
    return promise.future().transform(function, executor);
  }

  @Override
  public <S> Future<S> transformWith(
      Function1<Try<T>, Future<S>> function, ExecutionContext executor) {
    return promise.future().transformWith(function, executor);
  }

  @Override
  public PluginResult<T> ready(Duration timeout, CanAwait permit)
      throws InterruptedException, TimeoutException {
    promise.future().ready(timeout, permit);
    return this;
  }

  @Override
  public T result(Duration timeout, CanAwait permit) throws InterruptedException, TimeoutException {
    return promise.future().result(timeout, permit);
  }
}
