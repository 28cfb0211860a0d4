package io.varve.client.projections;

/** The store has no rows for a generation: it was never opened, or they are gone. */
final class UnknownGenerationException extends ProjectionException {
  private static final long serialVersionUID = 1L;

  UnknownGenerationException(String what) {
    super(
        "the store has no checkpoint for "
            + what
            + ": it was reset, replaced or lost, or you must open it first");
  }
}
