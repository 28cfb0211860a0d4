package io.varve.client.localfirst;

import java.time.Duration;
import java.util.Objects;
import java.util.OptionalLong;

/** An error response from a gateway, or a failure to get a valid response. */
final class GatewayException extends Exception {
  private static final long serialVersionUID = 1L;

  static final String UNREACHABLE = "UNREACHABLE";
  static final String INVALID_ANSWER = "INVALID_ANSWER";

  private final int status;
  private final transient LocalProblem problem;
  private final String field;
  private final transient OptionalLong clientSeq;
  private final transient OptionalLong expectedSeq;
  private final transient Duration retryAfter;

  GatewayException(
      int status,
      LocalProblem problem,
      String field,
      OptionalLong clientSeq,
      OptionalLong expectedSeq,
      Duration retryAfter) {
    // No stack trace: these exceptions are expected and frequent.
    super(problem.code() + ": " + problem.detail(), null, false, false);
    this.status = status;
    this.problem = Objects.requireNonNull(problem, "problem");
    this.field = field;
    this.clientSeq = clientSeq;
    this.expectedSeq = expectedSeq;
    this.retryAfter = retryAfter;
  }

  static GatewayException unreachable(String detail) {
    return of(0, UNREACHABLE, detail);
  }

  static GatewayException invalidAnswer(String detail) {
    return of(0, INVALID_ANSWER, detail);
  }

  static GatewayException of(int status, String code, String detail) {
    return new GatewayException(
        status,
        new LocalProblem(code, detail),
        "",
        OptionalLong.empty(),
        OptionalLong.empty(),
        Duration.ZERO);
  }

  /** The HTTP status; 0 if there was no valid response. */
  int status() {
    return status;
  }

  LocalProblem problem() {
    return problem;
  }

  String code() {
    return problem.code();
  }

  /** The offending request field, or empty. */
  String field() {
    return field;
  }

  OptionalLong clientSeq() {
    return clientSeq;
  }

  OptionalLong expectedSeq() {
    return expectedSeq;
  }

  /** The minimum delay before a retry; zero if unspecified. */
  Duration retryAfter() {
    return retryAfter;
  }

  /** Whether to fail over because this gateway is unreachable, overloaded or failing. */
  boolean shouldFailOver() {
    return status == 0 || status >= 500 || status == 429;
  }

  /** Whether a smaller request may succeed because this one was cut off or timed out. */
  boolean mayBeTooLarge() {
    return code().equals(UNREACHABLE) || status == 408 || status == 502 || status == 504;
  }
}
