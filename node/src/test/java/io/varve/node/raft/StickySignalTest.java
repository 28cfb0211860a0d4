package io.varve.node.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class StickySignalTest {
  @Test
  void signalsBeforeTheWaitAreKeptAndCoalesced() throws InterruptedException {
    StickySignal signal = new StickySignal("test");
    signal.signal();
    signal.signal();

    assertThat(signal.await(0, TimeUnit.SECONDS)).isTrue();
    assertThat(signal.await(0, TimeUnit.SECONDS)).isFalse();
  }
}
