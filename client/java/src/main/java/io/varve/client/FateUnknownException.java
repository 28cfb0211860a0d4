package io.varve.client;

/**
 * The append id may have been used and forgotten, because its known position is older than the
 * deduplication window. This attempt appended nothing; read the log to find out whether an earlier
 * one committed.
 */
public final class FateUnknownException extends VarveException {
  private static final long serialVersionUID = 1L;

  /**
   * Public for application tests.
   *
   * @param message the detail message
   */
  public FateUnknownException(String message) {
    super(ErrorCode.FATE_UNKNOWN, message, "", null);
  }
}
