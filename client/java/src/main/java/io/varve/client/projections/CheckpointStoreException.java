package io.varve.client.projections;

import org.jspecify.annotations.Nullable;

/**
 * A checkpoint store could not be read or written, for example because the database is down or the
 * disk is full. The outcome of a commit in progress is unknown. The runner retries; see {@link
 * Projection.Builder#storeAttempts}.
 */
public final class CheckpointStoreException extends ProjectionException {
  private static final long serialVersionUID = 1L;

  /**
   * Creates the exception; for store implementations.
   *
   * @param message a human-readable description
   * @param cause the cause, or null
   */
  public CheckpointStoreException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }
}
