package io.varve.cli.command;

import com.google.common.primitives.Doubles;
import io.varve.config.DurationText;
import java.time.Duration;
import java.util.Optional;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Reads flags whose value is a {@linkplain DurationText duration}. */
public final class DurationFlags {

  /** Describes what {@link #parseOrSeconds} accepts, to follow "must be" in an error message. */
  public static final String SECONDS_SYNTAX = syntax("0 to 100 years");

  /** The sum of two such durations still fits a {@code long} in nanoseconds. */
  private static final Duration MAX = Duration.ofDays(36_525);

  private DurationFlags() {}

  /**
   * Parses a flag's value.
   *
   * @throws UsageException if it is malformed
   */
  public static Duration parse(String flag, String text) {
    return DurationText.parse(text)
        .orElseThrow(
            () -> new UsageException(flag + " must be " + DurationText.SYNTAX + ": " + text));
  }

  /** Like {@link #parse}, but also rejects a fraction of a second. */
  public static Duration parseWholeSeconds(String flag, String text) {
    Duration duration = parse(flag, text);
    if (duration.toNanosPart() != 0) {
      throw new UsageException(flag + " must be whole seconds: " + text);
    }
    return duration;
  }

  /** Parses a duration or a number of seconds; empty if malformed, negative or over 100 years. */
  public static Optional<Duration> parseOrSeconds(String text) {
    return DurationText.parse(text)
        .or(() -> seconds(text.strip()))
        .filter(duration -> duration.compareTo(MAX) <= 0);
  }

  static String syntax(String range) {
    return "a number of seconds or " + DurationText.SYNTAX + ", from " + range;
  }

  static Duration convertOrSeconds(String text, String syntax) {
    return parseOrSeconds(text)
        .orElseThrow(() -> new TypeConversionException("must be " + syntax + ": " + text));
  }

  private static Optional<Duration> seconds(String text) {
    // Java takes the d of "1.5d" for a type suffix, which would turn days into seconds.
    if (text.endsWith("d") || text.endsWith("D")) {
      return Optional.empty();
    }
    return Optional.ofNullable(Doubles.tryParse(text))
        .filter(seconds -> seconds >= 0)
        .map(seconds -> Duration.ofNanos(Math.round(seconds * 1e9)));
  }

  /** Converts a flag with {@link DurationFlags#parseOrSeconds}. */
  public static final class OrSeconds implements ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) {
      return convertOrSeconds(text, SECONDS_SYNTAX);
    }
  }
}
