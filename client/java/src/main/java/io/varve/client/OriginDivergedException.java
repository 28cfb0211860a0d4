package io.varve.client;

/**
 * A sequence number of this origin was used for a different event: two buffers share an id, or an
 * event changed after it was sent. This attempt appended nothing, and retrying does not help.
 */
public final class OriginDivergedException extends VarveException {
  private static final long serialVersionUID = 1L;

  /**
   * Public for application tests.
   *
   * @param field the first event or void of the request that differs; empty if unknown
   */
  public OriginDivergedException(String message, String field) {
    super(ErrorCode.ORIGIN_DIVERGED, message, field, null);
  }
}
