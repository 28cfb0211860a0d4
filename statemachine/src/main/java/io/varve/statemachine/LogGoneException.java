package io.varve.statemachine;

/** A log was dropped or has moved while it was read. */
public final class LogGoneException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final transient CatalogEntry log;

  public LogGoneException(CatalogEntry log) {
    super("the log " + log.name() + " was dropped or has moved");
    this.log = log;
  }

  /** The log's entry when the read failed. */
  public CatalogEntry log() {
    return log;
  }
}
