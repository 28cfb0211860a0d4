package io.varve.gateway.http;

import io.varve.client.VarveException;

/** Translates field names in errors from the gRPC API to the HTTP API. */
public final class FieldNames {
  private static final String APPEND = "append.";

  /** The gRPC field path of a filter that excludes types. */
  private static final String BROAD = "filter.broad.";

  private FieldNames() {}

  /** Converts a gRPC field name such as {@code source_type} to camel case. */
  public static String camel(String field) {
    StringBuilder camel = new StringBuilder(field.length());
    for (int i = 0; i < field.length(); i++) {
      boolean joint = field.charAt(i) == '_' && i + 1 < field.length();
      camel.append(joint ? Character.toUpperCase(field.charAt(++i)) : field.charAt(i));
    }
    return camel.toString();
  }

  /** Converts a failure to a problem that uses the HTTP request's field name. */
  public static Problem problem(Throwable failure) {
    Problem problem = Problems.of(failure);
    if (!(Problems.unwrap(failure) instanceof VarveException) || problem.field().isEmpty()) {
      return problem;
    }
    String field = problem.field().replace(".with_fields", "");
    return problem.renamed(code(problem.code(), field), camel(inTheRequest(field)));
  }

  /**
   * Maps {@code INVALID_ARGUMENT} to {@code PAYLOAD_TOO_LARGE} for payloads, metadata and whole
   * appends, whose only limit is their size.
   */
  public static ProblemCode code(ProblemCode code, String field) {
    boolean size = field.equals("append") || field.endsWith(".data") || field.endsWith(".metadata");
    return code == ProblemCode.INVALID_ARGUMENT && size ? ProblemCode.PAYLOAD_TOO_LARGE : code;
  }

  private static String inTheRequest(String field) {
    if (field.equals("append")) {
      return "events";
    }
    if (field.equals("append.append_id.known_position")
        || field.equals("append_id.known_position")) {
      return "knownPosition";
    }
    if (field.startsWith(BROAD)) {
      return "filter." + field.substring(BROAD.length());
    }
    return field.startsWith(APPEND) ? field.substring(APPEND.length()) : field;
  }
}
