package io.varve.client;

/** There is no consumer group of that name. */
public final class GroupNotFoundException extends VarveException {
  private static final long serialVersionUID = 1L;

  /**
   * Public for application tests.
   *
   * @param message the detail message
   */
  public GroupNotFoundException(String message) {
    super(ErrorCode.GROUP_NOT_FOUND, message, "", null);
  }
}
