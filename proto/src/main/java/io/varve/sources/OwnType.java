package io.varve.sources;

import java.util.stream.Stream;

/** The event types that are Varve's own. No caller appends them. */
public enum OwnType {
  /** What an erased event is read as: it has its position, version, recorded time and source. */
  ERASED("Erased"),
  /**
   * Follows an erasure in each source that it touched. Its data is {@code
   * {"versions":[…],"positions":[…],"reason":"…","by":"…"}}.
   */
  NOTICE("ErasureNotice"),
  /**
   * Stands for expired events in a read that asked for it; it is not in the log. Its data is {@code
   * {"firstPosition":…,"lastPosition":…}} in a log, {@code {"firstVersion":…,"lastVersion":…}} in a
   * source, and the former with {@code "perhaps":true} for a filter.
   */
  MISSING("Missing");

  private final String type;

  OwnType(String name) {
    this.type = OwnSource.PREFIX + name;
  }

  /** The name of the event type. */
  public String type() {
    return type;
  }

  /** Whether an event type is one of these. */
  public static boolean isOwn(String type) {
    return OwnSource.isReserved(type) && Stream.of(values()).anyMatch(own -> own.type.equals(type));
  }
}
