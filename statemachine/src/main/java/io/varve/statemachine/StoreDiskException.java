package io.varve.statemachine;

/**
 * An I/O operation of the store failed. Flushed data is intact, so the store can be reopened once
 * the disk works again.
 */
public final class StoreDiskException extends StoreException {
  private static final long serialVersionUID = 1L;

  public StoreDiskException(String message, Throwable cause) {
    super(message, cause);
  }
}
