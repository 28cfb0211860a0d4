package io.varve.backup;

import java.io.IOException;

/** Thrown when a backup is corrupt or incomplete. The message names the file. */
public sealed class BrokenBackupException extends IOException {
  private static final long serialVersionUID = 1L;

  BrokenBackupException(String message) {
    super(message);
  }

  static BrokenBackupException unreadable(String file, String reason) {
    return new Inaccessible(file + " is unreadable: " + reason);
  }

  /** The file may be intact, but its content is unknown for now. */
  public static sealed class Inaccessible extends BrokenBackupException {
    private static final long serialVersionUID = 1L;

    Inaccessible(String message) {
      super(message);
    }
  }

  /** The file names an encryption key that the key file lacks. */
  public static final class MissingKey extends Inaccessible {
    private static final long serialVersionUID = 1L;

    MissingKey(String message) {
      super(message);
    }
  }

  /** The node's copy of the file is corrupt, so no backup was made. */
  public static final class DamagedCopy extends BrokenBackupException {
    private static final long serialVersionUID = 1L;

    DamagedCopy(String message) {
      super(message);
    }
  }
}
