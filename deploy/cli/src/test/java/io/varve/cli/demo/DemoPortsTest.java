package io.varve.cli.demo;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class DemoPortsTest {

  /** Of 200 blocks at random places, some would overlap nearly every time. */
  @Test
  void freePortsAreNotGivenTwiceAlthoughNobodyListensOnThem() {
    IntStream ports =
        Stream.generate(DemoPorts::free)
            .limit(200)
            .flatMapToInt(free -> IntStream.range(free.base(), free.base() + DemoPorts.COUNT));

    assertThat(ports.boxed().toList()).doesNotHaveDuplicates();
  }
}
