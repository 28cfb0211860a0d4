package io.varve.client.commands;

import io.varve.client.AppendId;
import io.varve.client.AppendRequest;
import io.varve.client.Reaction;
import io.varve.client.RetryPolicy;
import io.varve.client.Tracing;
import io.varve.client.VarveClient;
import io.varve.client.commands.DecisionMaker.Decided;
import io.varve.client.internal.aggregates.DecisionStates;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * The non-blocking form of {@link CommandExecution}; runs {@code handle()} on the executor.
 * Thread-safe.
 */
final class AsyncCommandExecution {

  private final VarveClient client;
  private final BoundaryPosition boundary;
  private final DecisionMaker decisions;
  private final CommandThreads threads;
  private final Optional<RetryPolicy> retry;
  private final Optional<Reaction> reaction;

  AsyncCommandExecution(
      VarveClient client,
      BoundaryPosition boundary,
      DecisionMaker decisions,
      CommandThreads threads,
      Optional<RetryPolicy> retry,
      Optional<Reaction> reaction) {
    this.reaction = reaction;
    this.client = client;
    this.boundary = boundary;
    this.decisions = decisions;
    this.threads = threads;
    this.retry = retry;
  }

  /** Fails with the exceptions of {@link CommandExecution#execute}, unwrapped. */
  CompletableFuture<CommandResult> execute(
      CommandModel model, Object command, Optional<AppendId> appendId) {
    Optional<CommandResult> joined = decisions.join(model, command, appendId.isPresent());
    if (joined.isPresent()) {
      return CompletableFuture.completedFuture(joined.get());
    }
    Execution execution =
        new Execution(client.tracing().capture(), model, command, appendId, new Attempts(retry));
    if (appendId.isEmpty()) {
      return unwrapped(run(execution));
    }
    AppendId id = appendId.get();
    return unwrapped(committedOr(id, () -> runOnce(execution, id)));
  }

  private CompletableFuture<CommandResult> runOnce(Execution it, AppendId appendId) {
    CompletableFuture<CommandResult> outcome = run(it);
    return outcome
        .handle(
            (result, failure) ->
                failure == null
                    ? CommandAppend.mayHideCommit(result)
                    : CommandAppend.mayHideCommit(unwrap(failure)))
        .thenCompose(doubtful -> doubtful ? committedOr(appendId, () -> outcome) : outcome);
  }

  private record Execution(
      Tracing.Captured context,
      CommandModel model,
      Object command,
      Optional<AppendId> appendId,
      Attempts attempts) {}

  private CompletableFuture<CommandResult> run(Execution it) {
    return boundary
        .getAsync(it.model, it.attempts.isRepeated())
        .thenCompose(
            position ->
                threads.submit(
                    () ->
                        it.context.call(
                            () -> decisions.decide(it.model, it.command, position, it.attempts))))
        .thenCompose(
            decided ->
                CommandAppend.settled(decided, client.logName())
                    .map(CompletableFuture::completedFuture)
                    .orElseGet(() -> appendOrRepeat(it, decided)));
  }

  private CompletableFuture<CommandResult> appendOrRepeat(Execution it, Decided decided) {
    CompletableFuture<CommandResult> appended =
        CompletableFuture.completedFuture(decided)
            .thenApply(unused -> CommandAppend.request(it.model, decided, it.appendId, reaction))
            .thenCompose(
                request -> it.context.call(() -> append(decided, request, it.attempts.number())));
    DecisionStates states = decided.unit().states();
    return appended
        .handle(
            (result, failure) ->
                failure == null
                    ? it.attempts.after(result, states)
                    : it.attempts.afterFailure(unwrap(failure), states))
        .thenCompose(
            next ->
                switch (next) {
                  case RETURN -> appended;
                  case RUN_NOW -> run(it);
                  case RUN_AFTER_DELAY ->
                      later(it.attempts.retries().nextNanos()).thenCompose(unused -> run(it));
                });
  }

  private CompletableFuture<CommandResult> append(
      Decided decided, AppendRequest request, int attempt) {
    return client
        .appendAsync(request)
        .thenApply(
            answer -> CommandAppend.result(decided, request, answer, attempt, client.logName()));
  }

  private CompletableFuture<CommandResult> committedOr(
      AppendId appendId, Supplier<CompletableFuture<CommandResult>> otherwise) {
    return client
        .getAppendAsync(appendId)
        .thenCompose(
            found ->
                CommandAppend.committed(found, client.logName())
                    .map(CompletableFuture::completedFuture)
                    .orElseGet(otherwise));
  }

  private static CompletableFuture<Void> later(long nanos) {
    return CompletableFuture.runAsync(
        () -> {}, CompletableFuture.delayedExecutor(nanos, TimeUnit.NANOSECONDS, Runnable::run));
  }

  /** Returns a future that fails with the cause instead of a {@link CompletionException}. */
  private static CompletableFuture<CommandResult> unwrapped(CompletableFuture<CommandResult> from) {
    CompletableFuture<CommandResult> result = new CompletableFuture<>();
    CompletableFuture<CommandResult> unused =
        from.whenComplete(
            (done, failure) -> {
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
