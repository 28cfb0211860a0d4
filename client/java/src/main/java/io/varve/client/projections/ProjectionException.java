package io.varve.client.projections;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Thrown when a projection cannot continue or an operation on it is rejected. */
public class ProjectionException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /**
   * Creates the exception; for store implementations and application tests.
   *
   * @param message a human-readable description of the problem and its fix
   * @param cause the cause, or null
   */
  public ProjectionException(String message, @Nullable Throwable cause) {
    super(Objects.requireNonNull(message, "message"), cause);
  }

  /** Creates the exception without a cause. */
  public ProjectionException(String message) {
    this(message, null);
  }
}
