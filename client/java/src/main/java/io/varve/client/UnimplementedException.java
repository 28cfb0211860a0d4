package io.varve.client;

/** The server does not support the operation. */
public final class UnimplementedException extends VarveException {
  private static final long serialVersionUID = 1L;

  /**
   * Public for application tests.
   *
   * @param message the detail message
   */
  public UnimplementedException(String message) {
    super(ErrorCode.UNIMPLEMENTED, message, "", null);
  }
}
