package io.varve.client.commands;

import io.varve.client.AppendId;
import io.varve.client.AppendRequest;
import io.varve.client.AppendResult;
import io.varve.client.Tracing;
import io.varve.client.VarveClient;
import io.varve.client.internal.aggregates.Attempts;
import io.varve.client.internal.aggregates.Run;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * The non-blocking form of {@link CommandExecution}; runs {@code handle()} on the executor.
 * Thread-safe.
 */
final class AsyncCommandExecution {
  private static final Executor TIMER =
      CompletableFuture.delayedExecutor(0, TimeUnit.NANOSECONDS, Runnable::run);

  private final VarveClient client;
  private final BoundaryPosition boundary;
  private final DecisionMaker decisions;
  private final CommandThreads threads;

  AsyncCommandExecution(
      VarveClient client,
      BoundaryPosition boundary,
      DecisionMaker decisions,
      CommandThreads threads) {
    this.client = client;
    this.boundary = boundary;
    this.decisions = decisions;
    this.threads = threads;
  }

  /** Fails with the exceptions of {@link CommandExecution#execute}, unwrapped. */
  CompletableFuture<CommandResult> execute(Invocation call) {
    Optional<CommandResult> joined = decisions.join(call);
    if (joined.isPresent()) {
      return CompletableFuture.completedFuture(joined.get());
    }
    Execution execution = new Execution(client.tracing().capture(), call, decisions.newAttempts());
    if (call.appendId().isEmpty()) {
      return unwrapped(run(execution));
    }
    AppendId id = call.appendId().get();
    return unwrapped(committedOr(id, () -> runOnce(execution, id)));
  }

  private CompletableFuture<CommandResult> runOnce(Execution it, AppendId appendId) {
    CompletableFuture<CommandResult> outcome = run(it);
    return outcome
        .handle((result, failure) ->
            failure == null
                ? CommandAppend.mayHideCommit(result)
                : CommandAppend.mayHideCommit(unwrap(failure)))
        .thenCompose(doubtful -> doubtful ? committedOr(appendId, () -> outcome) : outcome);
  }

  private record Execution(Tracing.Captured context, Invocation call, Attempts attempts) {}

  private CompletableFuture<CommandResult> run(Execution it) {
    return attempt(it).whenComplete((result, failure) -> it.attempts.close());
  }

  private CompletableFuture<CommandResult> attempt(Execution it) {
    return boundary
        .getAsync(it.call.model(), it.attempts.isRepeated())
        .thenCompose(position -> threads.submit(() -> it.context.call(() -> decide(it, position))))
        .thenCompose(run ->
            run instanceof Run.Append<CommandResult> append
                ? appendOrRepeat(it, append)
                : CompletableFuture.completedFuture(((Run.Settled<CommandResult>) run).result()));
  }

  private Run<CommandResult> decide(Execution it, OptionalLong position) {
    return decisions.decide(it.call, position, it.attempts);
  }

  private CompletableFuture<CommandResult> appendOrRepeat(
      Execution it, Run.Append<CommandResult> append) {
    AppendRequest request = append.request();
    if (it.attempts.wouldOvertake(request)) {
      return repeat(it, Attempts.Next.RUN_IN_TURN, request);
    }
    CompletableFuture<AppendResult> response =
        CompletableFuture.completedFuture(request)
            .thenCompose(_ -> it.context.call(() -> client.appendAsync(request)));
    return response
        .handle((result, failure) ->
            failure == null ? it.attempts.after(result) : it.attempts.afterFailure(unwrap(failure)))
        .thenCompose(next ->
            next == Attempts.Next.RETURN
                ? response.thenApply(result -> append.result().apply(result, it.attempts.number()))
                : repeat(it, next, request));
  }

  private CompletableFuture<CommandResult> repeat(
      Execution it, Attempts.Next next, AppendRequest request) {
    // Not on the thread of the command before it, which a direct executor would hold up.
    return it.attempts.pause(next, request).thenComposeAsync(_ -> attempt(it), TIMER);
  }

  private CompletableFuture<CommandResult> committedOr(
      AppendId appendId, Supplier<CompletableFuture<CommandResult>> otherwise) {
    return client
        .getAppendAsync(appendId)
        .thenCompose(found ->
            CommandAppend.committed(found, client.logName())
                .map(CompletableFuture::completedFuture)
                .orElseGet(otherwise));
  }

  /** Returns a future that fails with the cause instead of a {@link CompletionException}. */
  private static CompletableFuture<CommandResult> unwrapped(CompletableFuture<CommandResult> from) {
    CompletableFuture<CommandResult> result = new CompletableFuture<>();
    CompletableFuture<CommandResult> _ =
        from.whenComplete((done, failure) -> {
          if (failure == null) {
            result.complete(done);
          } else {
            result.completeExceptionally(unwrap(failure));
          }
        });
    return result;
  }

  private static Throwable unwrap(Throwable failure) {
    Throwable cause = failure.getCause();
    return failure instanceof CompletionException && cause != null ? cause : failure;
  }
}
