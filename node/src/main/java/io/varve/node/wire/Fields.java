package io.varve.node.wire;

/** Validation errors for request fields. */
public final class Fields {
  private Fields() {}

  public static ErrorException invalid(String field, String why) {
    return new ErrorException(Errors.invalid(field, field + " " + why));
  }

  public static void requireAtMost(String field, int size, int max, String unit) {
    if (size > max) {
      throw invalid(field, "has " + size + " " + unit + "; the limit is " + max);
    }
  }
}
