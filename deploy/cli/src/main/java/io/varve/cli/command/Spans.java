package io.varve.cli.command;

import java.time.Duration;
import java.util.Optional;

/** Lengths of time as flags have them: a number and s, m, h or d. */
public final class Spans {

  private Spans() {}

  /** Empty if the text is none. */
  public static Optional<Duration> parse(String text) {
    return text.matches("[0-9]{1,9}[smhd]")
        ? Optional.of(Duration.parse((text.endsWith("d") ? "P" : "PT") + text))
        : Optional.empty();
  }

  /** In the largest unit that says whole seconds exactly. */
  public static String text(Duration span) {
    long seconds = span.toSeconds();
    if (seconds % 86_400 == 0) {
      return span.toDays() + "d";
    }
    if (seconds % 3_600 == 0) {
      return span.toHours() + "h";
    }
    return seconds % 60 == 0 ? span.toMinutes() + "m" : seconds + "s";
  }
}
