package io.varve.cli.command;

/** Formats start-up failures. */
public final class CauseMessages {
  private CauseMessages() {}

  /** Joins the messages of the cause chain, since a cause often names the port or file. */
  public static String of(Throwable error) {
    StringBuilder reasons = new StringBuilder();
    String last = "";
    for (Throwable cause = error; cause != null; cause = cause.getCause()) {
      String message = cause.getMessage() == null ? cause.toString() : cause.getMessage();
      if (!last.contains(message)) {
        reasons.append(reasons.isEmpty() ? "" : ": ").append(message);
        last = message;
      }
    }
    return reasons.toString();
  }
}
