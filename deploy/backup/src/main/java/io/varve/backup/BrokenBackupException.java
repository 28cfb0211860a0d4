package io.varve.backup;

import java.io.IOException;

/** Thrown when a backup is corrupt or incomplete. The message names the file. */
public final class BrokenBackupException extends IOException {
  private static final long serialVersionUID = 1L;

  BrokenBackupException(String message) {
    super(message);
  }
}
