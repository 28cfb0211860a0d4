package io.varve.statemachine;

/** A filter names a field index that is unknown or still building. */
public final class IndexNotReadyException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  IndexNotReadyException(String message) {
    super(message, null, false, false);
  }
}
