package io.varve.cli.transfer.formats;

import java.io.IOException;

/** A file is malformed or in an unexpected format. The message suggests a fix. */
public class FileFormatException extends IOException {
  private static final long serialVersionUID = 1L;

  public FileFormatException(String message) {
    super(message);
  }
}
