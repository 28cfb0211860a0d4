package io.varve.client.projections;

/**
 * The partition has a new owner, or its checkpoint is not at the expected position. Nothing was
 * stored, and the transaction was rolled back.
 */
public final class FencedException extends ProjectionException {
  private static final long serialVersionUID = 1L;

  /**
   * Creates the exception; for store implementations.
   *
   * @param message a human-readable description
   */
  public FencedException(String message) {
    super(message);
  }
}
