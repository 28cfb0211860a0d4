package io.varve.cli.logging;

import java.util.Locale;

/** How log lines are written. */
public enum LogFormat {
  /** For people. */
  TEXT,
  /** One JSON object a line, for programs. */
  JSON;

  /** The environment variable that says which. */
  public static final String VARIABLE = "VARVE_LOG_FORMAT";

  private static final String PROPERTY = "varve.log.format";

  /**
   * Reads a value of the variable; an empty one is the default.
   *
   * @throws IllegalArgumentException if there is no such format
   */
  public static LogFormat parse(String text) {
    return switch (text) {
      case "", "text" -> TEXT;
      case "json" -> JSON;
      default ->
          throw new IllegalArgumentException(
              VARIABLE + " must be text or json, not '" + text + "'");
    };
  }

  /** Chooses it for this process. Without effect once something has been logged. */
  public void choose() {
    System.setProperty(PROPERTY, name().toLowerCase(Locale.ROOT));
  }

  static LogFormat chosen() {
    return parse(System.getProperty(PROPERTY, ""));
  }
}
