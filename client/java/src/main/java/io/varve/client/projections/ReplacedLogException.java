package io.varve.client.projections;

/** A generation's checkpoints hold positions of another log, as after a restore. */
public final class ReplacedLogException extends ProjectionException {
  private static final long serialVersionUID = 1L;

  public ReplacedLogException(String message) {
    super(message);
  }
}
