package io.varve.client.commands;

import io.varve.client.AppendId;
import io.varve.client.VarveClient;
import io.varve.client.internal.aggregates.Attempts;
import java.util.Optional;

/**
 * Executes commands on the caller's thread: gets the boundary, decides and appends, retrying after
 * a conflict. {@link AsyncCommandExecution} is the non-blocking form. Thread-safe.
 */
final class CommandExecution {

  private final VarveClient client;
  private final BoundaryPosition boundary;
  private final DecisionMaker decisions;

  CommandExecution(VarveClient client, BoundaryPosition boundary, DecisionMaker decisions) {
    this.client = client;
    this.boundary = boundary;
    this.decisions = decisions;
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
    try (Attempts attempts = decisions.newAttempts()) {
      return attempts.execute(() ->
          decisions.decide(
              model, command, appendId, boundary.get(model, attempts.isRepeated()), attempts));
    }
  }

  private Optional<CommandResult> committed(AppendId appendId) {
    return CommandAppend.committed(client.getAppend(appendId), client.logName());
  }
}
