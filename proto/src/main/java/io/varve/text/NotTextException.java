package io.varve.text;

import java.io.IOException;
import java.nio.charset.Charset;

/** A file is not valid in its encoding. The message names the line and the remedy. */
public final class NotTextException extends IOException {
  private static final long serialVersionUID = 1L;

  NotTextException(long line, Charset charset) {
    super("line " + line + " is not " + charset.name() + ": save the file as UTF-8");
  }
}
