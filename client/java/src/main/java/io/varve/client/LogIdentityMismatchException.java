package io.varve.client;

/**
 * The log's identity is not the one this client expects. The cluster was restored or replaced, so
 * positions, versions and append ids from the old history are invalid. Whether an in-flight append
 * committed in the old history is unknown. See {@link VarveClient#forgetLogIdentity()}.
 */
public final class LogIdentityMismatchException extends VarveException {
  private static final long serialVersionUID = 1L;

  /**
   * Public for application tests.
   *
   * @param message the detail message
   */
  public LogIdentityMismatchException(String message) {
    super(ErrorCode.LOG_IDENTITY_MISMATCH, message, "", null);
  }
}
