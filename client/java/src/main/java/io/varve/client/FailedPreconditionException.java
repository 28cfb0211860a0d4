package io.varve.client;

/**
 * The cluster's current state does not allow the operation, such as removing a member that the
 * majority depends on. The message gives the reason; nothing was changed.
 */
public sealed class FailedPreconditionException extends VarveException
    permits AmbiguousLogException, LogMovedException {
  private static final long serialVersionUID = 1L;

  /**
   * Public for application tests.
   *
   * @param message the detail message
   */
  public FailedPreconditionException(String message) {
    super(ErrorCode.FAILED_PRECONDITION, message, "", null);
  }
}
