package io.varve.client.groups;

/**
 * Thrown by a handler to refuse an event with just these words. Unlike other exceptions, it is not
 * logged.
 */
public final class Refusal extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /**
   * Makes one.
   *
   * @param why what operators see if the source is parked. No erasure reaches it
   */
  public Refusal(String why) {
    super(why, null, false, false);
  }
}
