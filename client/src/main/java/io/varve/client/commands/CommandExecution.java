package io.varve.client.commands;

import io.varve.client.AppendId;
import io.varve.client.AppendIdReusedException;
import io.varve.client.AppendRequest;
import io.varve.client.Reaction;
import io.varve.client.RetryPolicy;
import io.varve.client.VarveClient;
import io.varve.client.commands.DecisionMaker.Decided;
import io.varve.client.retry.DecisionRetry;
import java.util.Optional;

/**
 * Executes commands on the caller's thread: gets the boundary, decides and appends, retrying after
 * a conflict. {@link AsyncCommandExecution} is the non-blocking form. Thread-safe.
 */
final class CommandExecution {

  private final VarveClient client;
  private final BoundaryPosition boundary;
  private final DecisionMaker decisions;
  private final RetryPolicy retry;
  private final Optional<Reaction> reaction;

  CommandExecution(
      VarveClient client,
      BoundaryPosition boundary,
      DecisionMaker decisions,
      RetryPolicy retry,
      Optional<Reaction> reaction) {
    this.reaction = reaction;
    this.client = client;
    this.boundary = boundary;
    this.decisions = decisions;
    this.retry = retry;
  }

  CommandResult execute(CommandModel model, Object command, Optional<AppendId> appendId) {
    Optional<CommandResult> joined = decisions.join(model, command, appendId.isPresent());
    if (joined.isPresent()) {
      return joined.get();
    }
    Optional<CommandResult> before = appendId.flatMap(this::committed);
    if (before.isPresent()) {
      return before.get();
    }
    DecisionRetry retries = new DecisionRetry(retry);
    for (int attempt = 1; ; attempt++) {
      Decided decided = decisions.decide(model, command, boundary.get(model, attempt > 1));
      Optional<CommandResult> settled = CommandAppend.settled(decided);
      if (settled.isPresent()) {
        return settled.get();
      }
      AppendRequest request = CommandAppend.request(model, decided, appendId, reaction);
      try {
        CommandResult result =
            CommandAppend.result(decided, request, client.append(request), attempt);
        if (!isTriedAgain(result, retries)) {
          return result;
        }
      } catch (AppendIdReusedException reused) {
        return appendId.flatMap(this::committed).orElseThrow(() -> reused);
      }
      retries.pause("the command was retried");
    }
  }

  private Optional<CommandResult> committed(AppendId appendId) {
    return CommandAppend.committed(client.getAppend(appendId));
  }

  /** Only concurrency violations are retried. */
  static boolean isTriedAgain(CommandResult result, DecisionRetry retries) {
    return result instanceof CommandResult.ConcurrencyViolation violation
        && retries.mayFollow(violation.attempts());
  }
}
