package io.varve.client.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SourceCountTest {
  @Tag("integration")
  @ParameterizedTest
  @CsvSource({"100000, 0", "500000, 10000"})
  void countsEachNameOnce(int names, long tolerance) {
    SourceCount count = new SourceCount();

    IntStream.range(0, 2 * names).forEach(i -> count.add("s" + i % names));

    assertThat(count.count()).isBetween(names - tolerance, names + tolerance);
    assertThat(count.first()).hasSize(10).startsWith("s0", "s1", "s10");
  }
}
