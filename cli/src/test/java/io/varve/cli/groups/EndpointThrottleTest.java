package io.varve.cli.groups;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class EndpointThrottleTest {
  private long now;
  private final EndpointThrottle throttle = new EndpointThrottle(() -> now);

  /** Lets 1,000 sources try every 100 ms, and returns how many requests were sent. */
  private int requestsIn(Duration time, boolean overloaded) {
    int requests = 0;
    for (long end = now + time.toNanos(); now < end; now += Duration.ofMillis(100).toNanos()) {
      long sent = IntStream.range(0, 1_000).takeWhile(source -> throttle.tryAcquire()).count();
      for (int i = 0; i < sent; i++, requests++) {
        if (overloaded) {
          var _ = throttle.overloaded(now, Duration.ZERO);
        } else {
          throttle.succeeded(now);
        }
      }
    }
    return requests;
  }

  @Test
  void outageCostsOneAttemptAMinuteAndFullSpeedReturns() {
    assertThat(requestsIn(Duration.ofSeconds(1), true)).isBetween(1_002, 1_005);
    assertThat(requestsIn(Duration.ofHours(1), true)).isBetween(60, 70);

    assertThat(requestsIn(Duration.ofMinutes(4), false)).isPositive();
    assertThat(requestsIn(Duration.ofSeconds(1), false)).isEqualTo(10_000);
  }
}
