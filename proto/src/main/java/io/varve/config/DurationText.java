package io.varve.config;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses and formats the durations of configuration keys and flags. */
public final class DurationText {

  /** Describes the syntax, to follow "must be" in an error message. */
  public static final String SYNTAX =
      "a duration such as 30s (up to 9 digits, then ms, s, m, h or d)";

  private static final Pattern DURATION = Pattern.compile("(\\d{1,9}) ?(ms|s|m|h|d)");
  private static final Map<String, Long> MILLIS =
      Map.of("ms", 1L, "s", 1_000L, "m", 60_000L, "h", 3_600_000L, "d", 86_400_000L);

  private DurationText() {}

  /**
   * Returns the duration, or empty if the text is malformed. The result fits a {@code long} in
   * milliseconds, but not always in nanoseconds.
   */
  public static Optional<Duration> parse(String text) {
    Matcher parts = DURATION.matcher(text);
    return parts.matches()
        ? Optional.of(
            Duration.ofMillis(Long.parseLong(parts.group(1)) * MILLIS.get(parts.group(2))))
        : Optional.empty();
  }

  /** Formats whole milliseconds in the largest unit that divides them. */
  public static String format(Duration duration) {
    long millis = duration.toMillis();
    if (millis == 0) {
      return "0s";
    }
    for (String unit : List.of("d", "h", "m", "s")) {
      if (millis % MILLIS.get(unit) == 0) {
        return millis / MILLIS.get(unit) + unit;
      }
    }
    return millis + "ms";
  }
}
