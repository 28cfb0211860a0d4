package io.varve.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.node.cluster.StallDetector.Sample;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class StallDetectorTest {
  private static final Sample AT_FIVE = new Sample(5, 0, false);

  private long nanos;
  private final StallDetector detector = new StallDetector(() -> nanos);

  private Optional<String> after(int seconds, Sample sample, long commitIndex) {
    nanos += Duration.ofSeconds(seconds).toNanos();
    detector.observe(sample, commitIndex);
    return detector.reason();
  }

  @Test
  void stallStartsThirtySecondsAfterFallingBehindAndEndsWithProgress() {
    assertThat(after(0, AT_FIVE, 5)).isEmpty();
    assertThat(after(100, AT_FIVE, 5)).as("idle").isEmpty();
    assertThat(after(100, AT_FIVE, 6)).isEmpty();
    assertThat(after(29, AT_FIVE, 7)).isEmpty();
    assertThat(after(1, AT_FIVE, 8)).isPresent();
    assertThat(after(1, new Sample(6, 0, false), 8)).isEmpty();
  }

  @Test
  void receivingAndInstallingASnapshotAreProgress() {
    assertThat(after(0, AT_FIVE, 9)).isEmpty();
    assertThat(after(40, new Sample(5, 1, false), 9)).isEmpty();
    assertThat(after(40, new Sample(5, 1, false), 9)).as("a stuck transfer").isPresent();
    assertThat(after(40, new Sample(5, 1, true), 9)).isEmpty();
    assertThat(after(40, new Sample(5, 1, true), 9)).isEmpty();
  }
}
