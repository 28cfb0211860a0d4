package io.varve.client;

import java.time.Duration;
import java.util.Objects;

/**
 * A node is overloaded, or this client's queue is full. Nothing was appended. Retry later with
 * fewer outstanding appends. The subclass {@link StorageFullException} persists until the nodes get
 * more disk space.
 */
public sealed class OverloadedException extends VarveException permits StorageFullException {
  private static final long serialVersionUID = 1L;

  private final Duration retryAfter;

  /**
   * Public for application tests.
   *
   * @param message the detail message
   * @param retryAfter how long to wait before trying again
   */
  public OverloadedException(String message, Duration retryAfter) {
    this(ErrorCode.OVERLOADED, message, retryAfter);
  }

  OverloadedException(ErrorCode code, String message, Duration retryAfter) {
    super(code, message, "", null);
    this.retryAfter = Objects.requireNonNull(retryAfter, "retryAfter");
  }

  /** Returns how long to wait before retrying; zero if unspecified. */
  public final Duration retryAfter() {
    return retryAfter;
  }
}
