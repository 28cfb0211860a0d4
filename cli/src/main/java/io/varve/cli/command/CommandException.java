package io.varve.cli.command;

/** Ends a command with an exit code and a precise message. */
public final class CommandException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final ExitCode exit;
  private final String code;
  private final String field;

  /**
   * Creates a command failure.
   *
   * @param code the error code in JSON output, e.g. {@code INVALID_ARGUMENT}
   * @param message what is wrong and how to fix it
   * @param field the offending request field or option; empty if none
   */
  public CommandException(ExitCode exit, String code, String message, String field) {
    super(message);
    this.exit = exit;
    this.code = code;
    this.field = field;
  }

  /** Reports invalid input. */
  public static CommandException invalid(String message, String field) {
    return new CommandException(ExitCode.REFUSED, "INVALID_ARGUMENT", message, field);
  }

  /** Reports a failed precondition, such as an unavailable port, file or lock. */
  public static CommandException refused(String message) {
    return new CommandException(ExitCode.REFUSED, "FAILED_PRECONDITION", message, "");
  }

  public ExitCode exit() {
    return exit;
  }

  public String code() {
    return code;
  }

  public String field() {
    return field;
  }
}
