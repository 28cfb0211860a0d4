package io.varve.client.internal.retry;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.RetryPolicy;
import java.time.Duration;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BackoffTest {

  private static final RetryPolicy POLICY =
      new RetryPolicy(Duration.ofMillis(50), Duration.ofSeconds(2), 2.0, Integer.MAX_VALUE);

  @ParameterizedTest
  @CsvSource({"0, 50", "1, 100", "5, 1600", "6, 2000", "7, 2000", "2147483647, 2000"})
  void growsExponentiallyUpToMaximum(int earlier, long millis) {
    assertThat(Backoff.longestNanos(POLICY, earlier)).isEqualTo(millis * 1_000_000);
  }

  @Test
  void delayIsAtLeastOneMillisecond() {
    RetryPolicy none = new RetryPolicy(Duration.ofNanos(1), Duration.ofNanos(1), 1.0, 1);
    assertThat(Backoff.spacedMillis(none, 0, new Random())).isEqualTo(1);
  }

  @Test
  void jitterStaysBetweenHalfAndFullDelay() {
    for (int i = 0; i < 1_000; i++) {
      assertThat(Backoff.spacedMillis(POLICY, 1, new Random())).isBetween(50L, 100L);
    }
  }
}
