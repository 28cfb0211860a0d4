package io.varve.client;

/**
 * A log of this name is open in two of the client's clusters, so the client uses neither. Its
 * {@link #code()} is {@link ErrorCode#FAILED_PRECONDITION}.
 */
public final class AmbiguousLogException extends FailedPreconditionException {
  private static final long serialVersionUID = 1L;

  /** Public for application tests. */
  public AmbiguousLogException(String message) {
    super(message);
  }
}
