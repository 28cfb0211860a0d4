package io.varve.client;

import org.jspecify.annotations.Nullable;

/** No node, or no majority of them, could be reached in time. Nothing was appended. */
public final class UnavailableException extends VarveException {
  private static final long serialVersionUID = 1L;

  /**
   * Public for application tests.
   *
   * @param message the detail message
   * @param cause the cause, or null
   */
  public UnavailableException(String message, @Nullable Throwable cause) {
    super(ErrorCode.UNAVAILABLE, message, "", cause);
  }
}
