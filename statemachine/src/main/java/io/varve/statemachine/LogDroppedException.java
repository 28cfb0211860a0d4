package io.varve.statemachine;

/** A log was dropped while it was read. */
public final class LogDroppedException extends RuntimeException {
  private static final long serialVersionUID = 1;

  public LogDroppedException(String name) {
    super(LogEntry.notFound(name));
  }
}
