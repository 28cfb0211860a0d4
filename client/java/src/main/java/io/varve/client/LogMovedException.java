package io.varve.client;

/**
 * The log has moved to another cluster, and this client cannot reach it there. Unlike {@link
 * LogNotFoundException}, this is no reason to delete data derived from the log. Its {@link #code()}
 * is {@link ErrorCode#FAILED_PRECONDITION}.
 */
public final class LogMovedException extends FailedPreconditionException {
  private static final long serialVersionUID = 1L;

  private final String movedTo;

  /**
   * Public for application tests.
   *
   * @param message the detail message
   * @param movedTo the other cluster's id
   */
  public LogMovedException(String message, String movedTo) {
    super(message);
    this.movedTo = movedTo;
  }

  /** Returns the other cluster's id. It is only a hint: a restore changes it, and logs move on. */
  public String movedTo() {
    return movedTo;
  }
}
