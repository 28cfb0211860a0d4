package io.varve.client.commands;

import io.varve.client.AppendId;
import io.varve.client.Reaction;
import io.varve.client.internal.commands.Conclusion;
import io.varve.client.internal.commands.ReactingCommand;
import java.util.Optional;

/** A command to execute, with what its caller adds to the append. */
record Invocation(
    CommandModel model,
    Object command,
    Optional<AppendId> appendId,
    Optional<Reaction> reaction,
    Optional<Conclusion> conclusion) {

  static Invocation of(Object given, Optional<AppendId> appendId, ClassValue<CommandModel> models) {
    if (given instanceof ReactingCommand(var command, var reaction, var conclusion)) {
      return new Invocation(
          models.get(command.getClass()), command, appendId, Optional.of(reaction), conclusion);
    }
    return new Invocation(
        models.get(given.getClass()), given, appendId, Optional.empty(), Optional.empty());
  }
}
