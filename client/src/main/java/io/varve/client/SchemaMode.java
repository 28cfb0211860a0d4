package io.varve.client;

import java.util.Locale;

/** What becomes of an event that breaks its schema. */
public enum SchemaMode {
  /** Nothing is checked. */
  OFF,
  /** It lands, and the leader's metrics count it. */
  WARN,
  /** Its append is refused. Holds unless another mode was set. */
  ENFORCE,
  /** As {@link #ENFORCE}; an event whose type and generation have no schema is refused too. */
  CLOSED;

  /** As the command line and HTTP spell it. */
  public String word() {
    return name().toLowerCase(Locale.ROOT);
  }
}
