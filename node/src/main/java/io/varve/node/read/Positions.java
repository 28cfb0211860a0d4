package io.varve.node.read;

import io.varve.node.wire.ErrorException;
import io.varve.node.wire.Errors;

/** Validates numeric request fields. */
final class Positions {

  private Positions() {}

  /** Rejects an unsigned position, version or count that overflows a signed long. */
  static long checked(long value, String field) {
    if (value < 0) {
      throw new ErrorException(
          Errors.invalid(
              field,
              field
                  + " is "
                  + Long.toUnsignedString(value)
                  + "; the maximum is "
                  + Long.MAX_VALUE));
    }
    return value;
  }
}
