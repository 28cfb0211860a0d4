package io.varve.client;

/** The caller's credentials are missing or invalid. Nothing was appended. */
public final class UnauthenticatedException extends VarveException {
  private static final long serialVersionUID = 1L;

  /**
   * Public for application tests.
   *
   * @param message the detail message
   */
  public UnauthenticatedException(String message) {
    super(ErrorCode.UNAUTHENTICATED, message, "", null);
  }
}
