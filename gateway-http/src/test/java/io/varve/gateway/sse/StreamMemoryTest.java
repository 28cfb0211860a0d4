package io.varve.gateway.sse;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class StreamMemoryTest {

  @Test
  void pagesExceedTheShareOnlyWhileMostOfTheBudgetIsFree() {
    StreamMemory memory = new StreamMemory(64 << 20, 256 << 10);
    assertThat(memory.pageBytes()).isEqualTo(256 << 10);

    memory.divideAmong(8_192);
    assertThat(memory.pageBytes()).isEqualTo(64 << 10);

    memory.add(8 << 20);
    assertThat(memory.pageBytes()).isEqualTo(memory.share()).isEqualTo(8 << 10);
  }
}
