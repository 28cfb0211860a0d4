package io.varve.statemachine.store.restore;

/** The requested restore is not possible from this store. The message is meant for the user. */
public final class RestoreException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public RestoreException(String message) {
    super(message);
  }
}
