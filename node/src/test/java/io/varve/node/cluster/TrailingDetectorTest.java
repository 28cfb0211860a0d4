package io.varve.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class TrailingDetectorTest {
  private final TrailingDetector detector = new TrailingDetector();
  private long leaderIndex = 1_000;

  /** The leader applies ten entries between two probes. */
  private boolean trailsAfter(int probes, long ownLag, long otherFollowersLag) {
    for (int i = 0; i < probes; i++) {
      leaderIndex += 10;
      detector.observe(List.of(leaderIndex - otherFollowersLag, leaderIndex), leaderIndex - ownLag);
    }
    return detector.isTrailing();
  }

  @Test
  void trailsAfterEightChecksBehindAndUntilItCatchesUp() {
    assertThat(trailsAfter(20, 10, 0)).isFalse();
    assertThat(trailsAfter(7, 11, 0)).isFalse();
    assertThat(trailsAfter(1, 11, 0)).isTrue();
    assertThat(trailsAfter(20, 11, 0)).isTrue();
    assertThat(trailsAfter(1, 0, 0)).isFalse();
  }

  @Test
  void followersThatAreEquallyBehindDoNotTrail() {
    assertThat(trailsAfter(20, 50, 50)).isFalse();
  }
}
