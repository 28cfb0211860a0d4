package io.varve.client;

import java.time.Duration;

/**
 * No majority of the nodes has enough disk space, so the cluster rejects appends. Nothing was
 * appended. Reads and subscriptions still work.
 *
 * <p>The append fails immediately rather than at its deadline, because an operator must free or add
 * disk space first. Appends then resume without a restart.
 */
public final class StorageFullException extends OverloadedException {
  private static final long serialVersionUID = 1L;

  /**
   * Public for application tests.
   *
   * @param message the detail message
   * @param retryAfter how long to wait before trying again
   */
  public StorageFullException(String message, Duration retryAfter) {
    super(ErrorCode.STORAGE_FULL, message, retryAfter);
  }
}
