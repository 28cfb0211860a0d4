package io.varve.client.internal.projections.stores;

import io.varve.client.projections.ProjectionException;

/** The store has no rows for a generation: it was never opened, or they are gone. */
public final class UnknownGenerationException extends ProjectionException {
  private static final long serialVersionUID = 1L;

  public UnknownGenerationException(String what) {
    super(
        "the store has no checkpoint for "
            + what
            + ": it was reset, replaced or lost, or you must open it first");
  }
}
