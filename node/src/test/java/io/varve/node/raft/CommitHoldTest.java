package io.varve.node.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class CommitHoldTest {
  private final CommitHold hold = new CommitHold();

  private long millisAfter(long gapMillis) {
    return TimeUnit.NANOSECONDS.toMillis(hold.nanosAfter(TimeUnit.MILLISECONDS.toNanos(gapMillis)));
  }

  @Test
  void holdIsShortWhileSmallBatchesArriveRapidly() {
    hold.expect(CommitHold.CROWD - 1);

    assertThat(millisAfter(1)).isEqualTo(5);
    assertThat(millisAfter(2)).isZero();
  }

  @Test
  void holdIsLongerAfterLargeBatchUnlessLogWasIdle() {
    hold.expect(CommitHold.CROWD);

    assertThat(millisAfter(24)).isEqualTo(25);
    assertThat(millisAfter(25)).isZero();
  }

  @Test
  void smallBatchResetsLongHold() {
    hold.expect(CommitHold.CROWD);
    hold.expect(1);

    assertThat(millisAfter(10)).isZero();
  }
}
