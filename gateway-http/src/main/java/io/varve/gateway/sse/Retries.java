package io.varve.gateway.sse;

import io.varve.client.ErrorCode;
import io.varve.client.RetryPolicy;
import io.varve.client.VarveException;
import io.varve.gateway.http.Problem;
import io.varve.gateway.http.ProblemCode;
import io.varve.gateway.http.Problems;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Set;

/** Classifies transient failures and defines the retry backoff. */
final class Retries {

  static final RetryPolicy POLICY =
      new RetryPolicy(Duration.ofMillis(100), Duration.ofSeconds(5), 2.0, Integer.MAX_VALUE);
  private static final Set<ErrorCode> PASSING =
      EnumSet.of(ErrorCode.UNAVAILABLE, ErrorCode.OVERLOADED, ErrorCode.DEADLINE_EXCEEDED);

  private static final Set<ProblemCode> PASSING_PROBLEMS =
      EnumSet.of(
          ProblemCode.UNAVAILABLE,
          ProblemCode.OVERLOADED,
          ProblemCode.DEADLINE_EXCEEDED,
          ProblemCode.LOG_MOVED);

  private Retries() {}

  /** Whether the gateway should retry a failed cluster call. */
  static boolean isRetryable(Throwable failure) {
    return Problems.unwrap(failure) instanceof VarveException varve
        && PASSING.contains(varve.code());
  }

  /** Whether an HTTP client should retry after this problem. */
  static boolean isRetryable(Problem problem) {
    return PASSING_PROBLEMS.contains(problem.code());
  }
}
