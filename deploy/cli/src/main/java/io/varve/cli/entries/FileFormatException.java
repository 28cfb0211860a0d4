package io.varve.cli.entries;

import java.io.IOException;

/** A file is not what it seems to be, here or as a whole. The message says what to do about it. */
public final class FileFormatException extends IOException {
  private static final long serialVersionUID = 1L;

  FileFormatException(String message) {
    super(message);
  }
}
