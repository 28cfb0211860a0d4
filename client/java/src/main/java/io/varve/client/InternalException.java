package io.varve.client;

import org.jspecify.annotations.Nullable;

/** An internal error in Varve; please report it. Nothing was appended. */
public final class InternalException extends VarveException {
  private static final long serialVersionUID = 1L;

  /**
   * Public for application tests.
   *
   * @param message the detail message
   * @param cause the cause, or null
   */
  public InternalException(String message, @Nullable Throwable cause) {
    super(ErrorCode.INTERNAL, message, "", cause);
  }
}
