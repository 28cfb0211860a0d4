package io.varve.cli.logging;

import java.util.Locale;

/** How log lines are written. */
public enum LogFormat {
  /** Human-readable lines. */
  TEXT,
  /** One JSON object per line. */
  JSON;

  /** The environment variable that selects the format. */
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

  /** Selects this format for the process. Has no effect after the first log line. */
  public void choose() {
    System.setProperty(PROPERTY, name().toLowerCase(Locale.ROOT));
  }

  static LogFormat chosen() {
    return parse(System.getProperty(PROPERTY, ""));
  }
}
