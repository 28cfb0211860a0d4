package io.varve.statemachine;

/** The store was closed. If the node has replaced it, the read can be retried on the new one. */
public final class LogClosedException extends IllegalStateException {
  private static final long serialVersionUID = 1L;

  public LogClosedException() {
    super("the log core is closed");
  }
}
