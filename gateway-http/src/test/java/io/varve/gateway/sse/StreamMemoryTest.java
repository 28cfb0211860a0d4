package io.varve.gateway.sse;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class StreamMemoryTest {
  private static final int MIB = 1 << 20;

  private final StreamMemory memory = new StreamMemory(4 * MIB, MIB);

  @Test
  void theMoreStreamsThereAreTheLessEachMayHold() {
    assertThat(memory.share()).isEqualTo(MIB);
    memory.divideAmong(2);
    assertThat(memory.share()).isEqualTo(MIB);
    memory.divideAmong(16);
    assertThat(memory.share()).isEqualTo(MIB / 4);
    memory.divideAmong(1_000_000);
    assertThat(memory.share()).isEqualTo(StreamOptions.MIN_SHARE_BYTES);
    memory.divideAmong(0);
    assertThat(memory.share()).isEqualTo(MIB);
  }

  @Test
  void whatLiesHereCanBeTooMuch() {
    memory.add(3 * MIB);
    assertThat(memory.excess()).isEqualTo(-MIB);
    memory.add(2 * MIB);
    assertThat(memory.excess()).isEqualTo(MIB);
    memory.add(-5 * MIB);
    assertThat(memory.bytes()).isZero();
  }
}
