package io.varve.client;

/**
 * Checking a concurrency scope exceeded the log's step limit, and the fallback of reading the
 * matching events did not finish within the deadline. Nothing was appended. Narrow the filter, use
 * a newer {@code after}, or raise the deadline.
 */
public final class ScopeTooWideException extends VarveException {
  private static final long serialVersionUID = 1L;

  /**
   * Public for application tests.
   *
   * @param message the detail message
   * @param field the offending request field, or empty
   */
  public ScopeTooWideException(String message, String field) {
    super(ErrorCode.SCOPE_TOO_WIDE, message, field, null);
  }
}
