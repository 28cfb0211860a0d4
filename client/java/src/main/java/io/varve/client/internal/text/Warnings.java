package io.varve.client.internal.text;

import org.slf4j.Logger;
import org.slf4j.helpers.MessageFormatter;
import org.slf4j.helpers.NOPLogger;

/** Warnings that protect data, and so must be seen even without an SLF4J provider. Thread-safe. */
public final class Warnings {
  private Warnings() {}

  /** Like {@link Logger#warn(String, Object...)}, but to standard error if there is no provider. */
  public static void warn(Logger log, String pattern, Object... arguments) {
    if (log instanceof NOPLogger) {
      print(pattern, arguments);
    } else {
      log.warn(pattern, arguments);
    }
  }

  /** The same for {@link Logger#error(String, Object...)}. */
  public static void error(Logger log, String pattern, Object... arguments) {
    if (log instanceof NOPLogger) {
      print(pattern, arguments);
    } else {
      log.error(pattern, arguments);
    }
  }

  static void print(String pattern, Object... arguments) {
    var warning = MessageFormatter.arrayFormat(pattern, arguments);
    Throwable cause = warning.getThrowable();
    System.err.println(
        "WARN varve: "
            + warning.getMessage()
            + (cause == null ? "" : ": " + Printable.line(cause.toString())));
  }
}
