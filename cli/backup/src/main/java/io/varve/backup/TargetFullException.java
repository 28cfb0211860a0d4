package io.varve.backup;

import java.io.IOException;
import java.util.regex.Pattern;

/** A target refused a write because it is out of space, or over its quota. */
public final class TargetFullException extends IOException {
  private static final long serialVersionUID = 1;

  /**
   * Java exposes no errno, and S3 has no standard error code for this. The launcher keeps the
   * operating system's text in English.
   */
  private static final Pattern WORDING =
      Pattern.compile(
          "(?i)no space left|not enough space|quota ?exceeded|cap exceeded|storage ?full|insufficient ?storage");

  private TargetFullException(IOException failure) {
    super(failure.getMessage(), failure);
  }

  /** Returns a write's failure, as this type if it says that the target is full. */
  static IOException classify(IOException failure) {
    return WORDING.matcher(String.valueOf(failure.getMessage())).find()
        ? new TargetFullException(failure)
        : failure;
  }
}
