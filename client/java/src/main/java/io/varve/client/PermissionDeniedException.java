package io.varve.client;

/** The caller is authenticated but lacks permission. Nothing was appended. */
public final class PermissionDeniedException extends VarveException {
  private static final long serialVersionUID = 1L;

  /**
   * Public for application tests.
   *
   * @param message the detail message
   * @param field the offending request field, or empty
   */
  public PermissionDeniedException(String message, String field) {
    super(ErrorCode.PERMISSION_DENIED, message, field, null);
  }
}
