package io.varve.demo;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class DemoPortsTest {

  /** If 200 ranges were placed at random, some would almost always overlap. */
  @Test
  void freePortRangesDoNotOverlapEvenWhileUnbound() {
    IntStream ports =
        Stream.generate(DemoPorts::free)
            .limit(200)
            .flatMapToInt(free -> IntStream.range(free.base(), free.base() + DemoPorts.COUNT));

    assertThat(ports.boxed().toList()).doesNotHaveDuplicates();
  }
}
