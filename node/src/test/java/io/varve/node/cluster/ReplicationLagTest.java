package io.varve.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** The lag under one probe a second. */
class ReplicationLagTest {
  private long nanos;
  private final ReplicationLag lag = new ReplicationLag(() -> nanos);

  @Test
  void staysLowWhileIdleAndGrowsWithoutALeader() {
    for (int i = 0; i < 100; i++) {
      probe(OptionalLong.of(7), 7);
    }
    assertThat(lag.seconds()).isEqualTo(1);
    for (int i = 0; i < 100; i++) {
      probe(OptionalLong.empty(), 7);
    }
    assertThat(lag.seconds()).isEqualTo(101);
  }

  @Test
  void isSteadyForANodeThatNeverCatchesUp() {
    for (int i = 30; i < 500; i++) {
      probe(OptionalLong.of(i), i - 30);
    }
    assertThat(lag.seconds()).isEqualTo(31);
  }

  @Test
  void isInfiniteAfterAStartAndAfterLosingTheStore() {
    probe(OptionalLong.empty(), 7);
    assertThat(lag.seconds()).isInfinite();
    probe(OptionalLong.of(7), 7);
    assertThat(lag.seconds()).isEqualTo(1);
    probe(OptionalLong.of(7), -1);
    assertThat(lag.seconds()).isInfinite();
  }

  @Test
  void droppedProbesOverstateLagUntilNodeCatchesUp() {
    int newest = ReplicationLag.MAX_PENDING + 100;
    for (int i = 1; i <= newest; i++) {
      probe(OptionalLong.of(i), 0);
    }
    probe(OptionalLong.of(newest), newest - 1);
    assertThat(lag.seconds()).isGreaterThan(100);
    probe(OptionalLong.of(newest), newest);
    assertThat(lag.seconds()).isEqualTo(1);
  }

  private void probe(OptionalLong leaderIndex, long appliedIndex) {
    nanos += 1_000_000_000L;
    lag.observe(leaderIndex, appliedIndex);
  }
}
