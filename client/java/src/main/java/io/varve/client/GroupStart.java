package io.varve.client;

import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;

/** Where a consumer group starts when it is created or rewound. */
public sealed interface GroupStart {
  /** Starts at the first event. */
  static GroupStart first() {
    return Edge.FIRST;
  }

  /** Starts after the current head. */
  static GroupStart head() {
    return Edge.HEAD;
  }

  /**
   * Parses {@code first}, {@code head}, a position from 1, or an RFC 3339 time, ignoring case.
   * Positions and times are inclusive.
   *
   * @throws IllegalArgumentException if the text is none of these
   */
  static GroupStart parse(String text) {
    if (text.equalsIgnoreCase("first")) {
      return first();
    }
    if (text.equalsIgnoreCase("head")) {
      return head();
    }
    if (text.matches("[1-9][0-9]{0,17}")) {
      return new AfterPosition(Long.parseLong(text) - 1);
    }
    try {
      return new AfterTime(OffsetDateTime.parse(text).toInstant().minusNanos(1));
    } catch (DateTimeParseException e) {
      throw new IllegalArgumentException(
          "start must be first, head, a position from 1, or a time such as 2026-01-31T12:00:00Z: "
              + text);
    }
  }

  /** An end of the log. */
  enum Edge implements GroupStart {
    /** Before the first event. */
    FIRST,
    /** After the newest event. */
    HEAD
  }

  /**
   * Starts after a position. Valid only for a single log.
   *
   * @param position 0 to the head
   */
  record AfterPosition(long position) implements GroupStart {}

  /**
   * Starts at the first event recorded after a time.
   *
   * @param time the time
   */
  record AfterTime(Instant time) implements GroupStart {}
}
