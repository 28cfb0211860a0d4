package io.varve.sources;

import java.util.stream.Stream;

/** The system event types. Callers cannot append them. */
public enum SystemType {
  /** The stub of an erased event, which keeps its position, version, recorded time and source. */
  ERASED("Erased"),
  /**
   * Follows an erasure in each source that it touched. Its data is {@code
   * {"versions":[…],"positions":[…],"reason":"…","by":"…"}}.
   */
  NOTICE("ErasureNotice"),
  /**
   * A gap marker, sent on request in place of expired events and never stored. Its data is {@code
   * {"firstPosition":…,"lastPosition":…}} for a log, {@code {"firstVersion":…,"lastVersion":…}} for
   * a source, and the former with {@code "perhaps":true} for a filter.
   */
  MISSING("Missing");

  private final String type;

  SystemType(String name) {
    this.type = SystemSource.PREFIX + name;
  }

  /** The name of the event type. */
  public String type() {
    return type;
  }

  /** Whether an event type is one of these. */
  public static boolean isSystem(String type) {
    return SystemSource.isReserved(type)
        && Stream.of(values()).anyMatch(own -> own.type.equals(type));
  }
}
