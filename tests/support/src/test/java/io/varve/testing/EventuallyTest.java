package io.varve.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class EventuallyTest {
  private static final Duration SHORT = Duration.ofMillis(50);

  @Test
  void waitsUntilTheConditionHolds() {
    AtomicInteger polls = new AtomicInteger();
    Eventually.holds("three looks", Duration.ofSeconds(10), () -> polls.incrementAndGet() == 3);
    assertThat(polls).hasValue(3);
  }

  @Test
  void failsWhenTheConditionNeverHolds() {
    assertThatThrownBy(() -> Eventually.holds("a miracle", SHORT, () -> false, () -> "nothing"))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("a miracle")
        .hasMessageContaining("nothing");
    assertThatThrownBy(() -> Eventually.value("a value", SHORT, Optional::empty))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("a value");
  }

  @Test
  void failsAsSoonAsAConditionCeasesToHold() {
    AtomicInteger polls = new AtomicInteger();
    assertThatThrownBy(() ->
            Eventually.throughout(
                "peace", Duration.ofSeconds(10), () -> polls.incrementAndGet() < 3, () -> ""))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("peace");
    Eventually.throughout("peace", SHORT, () -> true, () -> "");
  }
}
