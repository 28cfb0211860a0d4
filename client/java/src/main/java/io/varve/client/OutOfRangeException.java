package io.varve.client;

/** A position is beyond the head, so it belongs to a different history. Nothing was appended. */
public final class OutOfRangeException extends VarveException {
  private static final long serialVersionUID = 1L;

  /**
   * Public for application tests.
   *
   * @param message the detail message
   * @param field the offending request field, or empty
   */
  public OutOfRangeException(String message, String field) {
    super(ErrorCode.OUT_OF_RANGE, message, field, null);
  }
}
