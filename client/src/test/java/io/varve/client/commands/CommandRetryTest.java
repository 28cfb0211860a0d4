package io.varve.client.commands;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.RetryPolicy;
import io.varve.client.internal.aggregates.DecisionStates;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests which results cause a command to be retried. */
class CommandRetryTest {

  record Refused() implements Rejection {}

  private static CommandResult violation(int attempts) {
    return new CommandResult.ConcurrencyViolation(List.of(), List.of(), attempts);
  }

  private static Stream<Arguments> cases() {
    CommandResult appended =
        new CommandResult.Appended(
            List.of(), Optional.empty(), 0, 0, Map.of(), Optional.empty(), false);
    return Stream.of(
        // result, max attempts, retry expected
        Arguments.of(violation(1), 1, false),
        Arguments.of(violation(1), 3, true),
        Arguments.of(violation(2), 3, true),
        Arguments.of(violation(3), 3, false),
        Arguments.of(appended, 3, false),
        Arguments.of(new CommandResult.Rejected(new Refused()), 3, false),
        Arguments.of(new CommandResult.Joined(List.of(), Optional.empty(), 0), 3, false));
  }

  @ParameterizedTest
  @MethodSource("cases")
  void retriesOnlyConcurrencyViolationsUpToMaxAttempts(
      CommandResult result, int allowed, boolean expected) {
    Attempts attempts = new Attempts(Optional.of(RetryPolicy.defaults().withMaxAttempts(allowed)));
    DecisionStates states = new DecisionStates();
    if (result instanceof CommandResult.ConcurrencyViolation violation) {
      while (attempts.number() < violation.attempts()) {
        attempts.after(violation, states);
      }
    }
    assertThat(attempts.after(result, states) != Attempts.Next.RETURN).isEqualTo(expected);
  }
}
