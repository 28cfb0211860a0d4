package io.varve.client.localfirst;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when the buffer's files are unusable, or when a source's state is unavailable because the
 * application's reducer failed. For file errors (locked by another process, not readable or
 * writable, disk full, corrupt), the message names the file and the fix.
 *
 * <p>The event of a failed {@link LocalSource#append append} is not sent, unless it turns out to be
 * in the file when the buffer is reopened.
 */
public final class LocalBufferException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  LocalBufferException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }
}
