package io.varve.client.commands;

import io.varve.client.AppendId;
import io.varve.client.AppendRequest;
import io.varve.client.Reaction;
import io.varve.client.RetryPolicy;
import io.varve.client.VarveClient;
import io.varve.client.commands.DecisionMaker.Decided;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Executes commands on the caller's thread: gets the boundary, decides and appends, retrying after
 * a conflict. {@link AsyncCommandExecution} is the non-blocking form. Thread-safe.
 */
final class CommandExecution {

  private final VarveClient client;
  private final BoundaryPosition boundary;
  private final DecisionMaker decisions;
  private final Optional<RetryPolicy> retry;
  private final Optional<Reaction> reaction;

  CommandExecution(
      VarveClient client,
      BoundaryPosition boundary,
      DecisionMaker decisions,
      Optional<RetryPolicy> retry,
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
    if (appendId.isEmpty()) {
      return run(model, command, appendId);
    }
    return committed(appendId.get()).orElseGet(() -> runOnce(model, command, appendId.get()));
  }

  private CommandResult runOnce(CommandModel model, Object command, AppendId appendId) {
    CommandResult result;
    try {
      result = run(model, command, Optional.of(appendId));
    } catch (RuntimeException failure) {
      if (!CommandAppend.mayHideCommit(failure)) {
        throw failure;
      }
      return committed(appendId).orElseThrow(() -> failure);
    }
    return CommandAppend.mayHideCommit(result) ? committed(appendId).orElse(result) : result;
  }

  private CommandResult run(CommandModel model, Object command, Optional<AppendId> appendId) {
    Attempts attempts = new Attempts(retry);
    while (true) {
      OptionalLong position = boundary.get(model, attempts.isRepeated());
      Decided decided = decisions.decide(model, command, position, attempts);
      Optional<CommandResult> settled = CommandAppend.settled(decided, client.logName());
      if (settled.isPresent()) {
        return settled.get();
      }
      CommandResult result;
      try {
        AppendRequest request = CommandAppend.request(model, decided, appendId, reaction);
        result =
            CommandAppend.result(
                decided, request, client.append(request), attempts.number(), client.logName());
      } catch (RuntimeException failure) {
        if (attempts.afterFailure(failure, decided.unit().states()) == Attempts.Next.RUN_NOW) {
          continue;
        }
        throw failure;
      }
      switch (attempts.after(result, decided.unit().states())) {
        case RETURN -> {
          return result;
        }
        case RUN_AFTER_DELAY -> attempts.retries().pause("the command was retried");
        case RUN_NOW -> {}
      }
    }
  }

  private Optional<CommandResult> committed(AppendId appendId) {
    return CommandAppend.committed(client.getAppend(appendId), client.logName());
  }
}
