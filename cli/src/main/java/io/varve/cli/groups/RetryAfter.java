package io.varve.cli.groups;

import java.math.BigInteger;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;

/** Parses the {@code Retry-After} header. */
final class RetryAfter {
  /** Keeps one wrong response from blocking a source for days. */
  private static final long MAX_SECONDS = 3_600;

  private RetryAfter() {}

  /** Returns the delay, rounded up to seconds; zero if the value is malformed or in the past. */
  static Duration parse(String value, Instant now) {
    if (value.matches("[0-9]+")) {
      return Duration.ofSeconds(
          new BigInteger(value).min(BigInteger.valueOf(MAX_SECONDS)).longValue());
    }
    try {
      long until =
          OffsetDateTime.parse(value, DateTimeFormatter.RFC_1123_DATE_TIME).toEpochSecond();
      return Duration.ofSeconds(Math.max(0, Math.min(until - now.getEpochSecond(), MAX_SECONDS)));
    } catch (DateTimeParseException e) {
      return Duration.ZERO;
    }
  }
}
