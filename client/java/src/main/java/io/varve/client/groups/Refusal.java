package io.varve.client.groups;

/**
 * Thrown by a handler to refuse an event with exactly this message. Unlike other exceptions, it is
 * not logged.
 */
public final class Refusal extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /**
   * Creates a refusal.
   *
   * @param why shown to operators if the source is parked; cannot be erased
   */
  public Refusal(String why) {
    super(why, null, false, false);
  }
}
