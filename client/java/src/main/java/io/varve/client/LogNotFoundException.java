package io.varve.client;

/** There is no log of that name. */
public final class LogNotFoundException extends VarveException {
  private static final long serialVersionUID = 1L;

  /**
   * Public for application tests.
   *
   * @param message the detail message
   */
  public LogNotFoundException(String message) {
    super(ErrorCode.LOG_NOT_FOUND, message, "", null);
  }
}
