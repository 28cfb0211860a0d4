package io.varve.cli.command;

import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;

/** Parses flags whose value is a time in RFC 3339. */
public final class TimeFlags {
  private TimeFlags() {}

  public static Instant parse(String flag, String text) {
    try {
      return parse(text);
    } catch (DateTimeParseException e) {
      throw new UsageException(
          flag + ": '" + text + "' is not a time such as 2027-03-01T12:00:00Z");
    }
  }

  static Instant parse(String text) {
    return OffsetDateTime.parse(text.replace(' ', 'T')).toInstant();
  }
}
