package io.varve.client.internal.retry;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.RetryPolicy;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DecisionRetryTest {

  @ParameterizedTest
  @CsvSource({
    // attempts so far, max attempts, retry allowed
    "1,    1,          false",
    "1,    2,          true",
    "2,    2,          false",
    "9,    10,         true",
    "999,  2147483647, true",
    "1000, 2147483647, false",
    "1000, 2000,       false",
  })
  void attemptsAreLimitedByPolicyAndCappedAt1000(int attempts, int allowed, boolean may) {
    DecisionRetry retries = new DecisionRetry(RetryPolicy.defaults().withMaxAttempts(allowed));
    assertThat(retries.mayFollow(attempts)).isEqualTo(may);
  }
}
