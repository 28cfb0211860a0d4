package io.varve.gateway.http;

import java.util.Objects;

/** Fails a request with a {@link Problem}, which becomes the response. */
public final class ProblemException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final transient Problem problem;

  public ProblemException(Problem problem) {
    // Expected and frequent, so omit the stack trace.
    super(problem.code() + ": " + problem.detail(), null, false, false);
    this.problem = Objects.requireNonNull(problem, "problem");
  }

  /** Returns a 400 error for an invalid field. */
  public static ProblemException invalid(String field, String detail) {
    return new ProblemException(Problem.invalid(field, detail));
  }

  public Problem problem() {
    return problem;
  }
}
