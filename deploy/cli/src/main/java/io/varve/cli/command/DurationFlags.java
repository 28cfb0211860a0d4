package io.varve.cli.command;

import java.time.Duration;
import java.util.Optional;

/** Parses and formats durations in flags: a number followed by s, m, h or d. */
public final class DurationFlags {

  private DurationFlags() {}

  /** Returns empty if the text is malformed. */
  public static Optional<Duration> parse(String text) {
    return text.matches("[0-9]{1,9}[smhd]")
        ? Optional.of(Duration.parse((text.endsWith("d") ? "P" : "PT") + text))
        : Optional.empty();
  }

  /** Formats whole seconds in the largest unit that divides them. */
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
