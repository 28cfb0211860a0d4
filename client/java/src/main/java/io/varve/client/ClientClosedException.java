package io.varve.client;

/** The client was closed. Nothing was appended. */
public final class ClientClosedException extends VarveException {
  private static final long serialVersionUID = 1L;

  /**
   * Public for application tests.
   *
   * @param message the detail message
   */
  public ClientClosedException(String message) {
    super(ErrorCode.CLIENT_CLOSED, message, "", null);
  }
}
