package io.varve.node.removal;

import io.varve.node.wire.ErrorException;
import io.varve.node.wire.Errors;

/** Refuses fields of requests. */
final class Fields {
  private Fields() {}

  static ErrorException invalid(String field, String why) {
    return new ErrorException(Errors.invalid(field, field + " " + why));
  }

  static void requireAtMost(String field, int size, int most, String unit) {
    if (size > most) {
      throw invalid(field, "has " + size + " " + unit + "; the limit is " + most);
    }
  }
}
