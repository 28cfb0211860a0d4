package io.varve.client.tracing;

import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanBuilder;
import io.opentelemetry.api.trace.StatusCode;
import io.varve.client.AppendResult;
import io.varve.client.Tracing;
import io.varve.client.VarveException;
import io.varve.client.commands.CommandResult;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Runs work in a span and records its outcome. */
@SuppressWarnings("try") // A scope is only ever closed.
final class OpenTelemetrySpan implements Tracing.Span {

  private static final String OUTCOME = "varve.outcome";

  private final Span span;

  OpenTelemetrySpan(SpanBuilder builder) {
    this.span = builder.startSpan();
  }

  @Override
  public <E extends Exception> void run(Tracing.Work<E> work) throws E {
    try (var _ = span.makeCurrent()) {
      work.run();
    } catch (Throwable failure) {
      fail(failure);
      throw failure;
    }
    span.end();
  }

  @Override
  public <T> T call(Supplier<T> work) {
    T result = enter(work);
    succeed(result);
    return result;
  }

  @Override
  public <T> CompletableFuture<T> callAsync(Supplier<CompletableFuture<T>> work) {
    CompletableFuture<T> future = enter(work);
    var _ =
        future.whenComplete((result, failure) -> {
          if (failure == null) {
            succeed(result);
          } else {
            fail(failure);
          }
        });
    return future;
  }

  private <T> T enter(Supplier<T> work) {
    try (var _ = span.makeCurrent()) {
      return work.get();
    } catch (Throwable failure) {
      fail(failure);
      throw failure;
    }
  }

  private void succeed(Object result) {
    if (result instanceof AppendResult.Appended appended) {
      span.setAttribute(
          OUTCOME, appended.replayed() || appended.doneBefore() ? "replayed" : "appended");
    } else if (result instanceof CommandResult.Appended appended) {
      span.setAttribute(OUTCOME, appended.replayed() ? "replayed" : "appended");
    } else if (result instanceof AppendResult.Conflict
        || result instanceof CommandResult.ConcurrencyViolation) {
      span.setAttribute(OUTCOME, "conflict");
    } else if (result instanceof CommandResult.Rejected) {
      span.setAttribute(OUTCOME, "rejected");
    }
    span.end();
  }

  /** Records only the type, because messages and causes can quote payloads. */
  private void fail(Throwable failure) {
    span.setAttribute(
        "error.type",
        failure instanceof VarveException known
            ? known.code().name()
            : failure.getClass().getName());
    span.setStatus(StatusCode.ERROR);
    span.end();
  }
}
