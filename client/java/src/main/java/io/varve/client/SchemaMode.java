package io.varve.client;

import java.util.Locale;

/** How events that violate their schema are handled. */
public enum SchemaMode {
  /** Nothing is checked. */
  OFF,
  /** The event commits and is counted in the leader's metrics. */
  WARN,
  /** The append is rejected. This is the default. */
  ENFORCE,
  /** Like {@link #ENFORCE}, but also rejects events whose type and generation have no schema. */
  CLOSED;

  /** Returns the name used by HTTP and the command line. */
  public String word() {
    return name().toLowerCase(Locale.ROOT);
  }
}
