package io.varve.client.commands;

/**
 * A command type's declaration is invalid. Thrown on first use of the type, before anything runs;
 * the message names the class and the fix.
 */
public class CommandDeclarationException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  CommandDeclarationException(Class<?> command, String mistake) {
    super("command " + command.getName() + ": " + mistake);
  }
}
