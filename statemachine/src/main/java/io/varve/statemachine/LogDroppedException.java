package io.varve.statemachine;

import io.varve.sources.LogNames;

/** A log was dropped while it was read. */
public final class LogDroppedException extends RuntimeException {
  private static final long serialVersionUID = 1;

  public LogDroppedException(String name) {
    super(LogNames.notFound(name));
  }
}
