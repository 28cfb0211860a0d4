package io.varve.backup;

import java.io.IOException;

/** Thrown when a backup is corrupt or incomplete. The message names the file. */
public final class BrokenBackupException extends IOException {
  private static final long serialVersionUID = 1L;

  private final boolean lacksKey;

  BrokenBackupException(String message) {
    this(message, false);
  }

  BrokenBackupException(String message, boolean lacksKey) {
    super(message);
    this.lacksKey = lacksKey;
  }

  /** Whether the file names an encryption key that the key file lacks. */
  public boolean lacksKey() {
    return lacksKey;
  }
}
