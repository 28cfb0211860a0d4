package io.varve.cli.command;

/** The command line is inconsistent or incomplete. Exits with {@link ExitCode#USAGE}. */
public final class UsageException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public UsageException(String message) {
    super(message);
  }
}
