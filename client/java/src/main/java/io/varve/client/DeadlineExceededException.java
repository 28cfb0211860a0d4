package io.varve.client;

import org.jspecify.annotations.Nullable;

/** The deadline passed. Nothing was appended. */
public final class DeadlineExceededException extends VarveException {
  private static final long serialVersionUID = 1L;

  /**
   * Public for application tests.
   *
   * @param message the detail message
   * @param cause the cause, or null
   */
  public DeadlineExceededException(String message, @Nullable Throwable cause) {
    super(ErrorCode.DEADLINE_EXCEEDED, message, "", cause);
  }
}
