package io.varve.client;

import java.time.Instant;

/** Where a consumer group begins, or goes on. */
public sealed interface GroupStart {
  /** At the first event. */
  static GroupStart first() {
    return Edge.FIRST;
  }

  /** With the events that come from now on. */
  static GroupStart head() {
    return Edge.HEAD;
  }

  /** An end of the log. */
  enum Edge implements GroupStart {
    /** Before the first event. */
    FIRST,
    /** After the newest. */
    HEAD
  }

  /**
   * With the event after a position. Only in one log.
   *
   * @param position 0 to the head
   */
  record AfterPosition(long position) implements GroupStart {}

  /**
   * With the first event recorded after a time.
   *
   * @param time the time
   */
  record AfterTime(Instant time) implements GroupStart {}
}
