package io.varve.client;

/** There is no consumer group of that name. */
public final class GroupNotFoundException extends VarveException {
  private static final long serialVersionUID = 1L;

  /**
   * Tests of applications may make their own.
   *
   * @param message for people
   */
  public GroupNotFoundException(String message) {
    super(ErrorCode.GROUP_NOT_FOUND, message, "", null);
  }
}
