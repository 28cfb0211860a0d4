package io.varve.client;

import java.time.Instant;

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
