package io.varve.client.commands;

import org.jspecify.annotations.Nullable;

/**
 * A command failed before anything was appended: a flagged label or the event source was missing,
 * or {@code handle()} returned an invalid value or threw a checked exception (the cause). The
 * message names the command's class. Unchecked exceptions from {@code handle()} propagate
 * unwrapped.
 */
public final class CommandFailedException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  CommandFailedException(Class<?> command, String failure, @Nullable Throwable cause) {
    super("command " + command.getName() + ": " + failure, cause);
  }
}
