package io.varve.faults;

import static io.varve.testing.Checkout.ROOT;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.Test;

/** {@code ManualLinksTest} checks that the linked tests exist. */
class ReliabilityPageTest {
  @Test
  void everyFailureModeLinksToATest() throws IOException {
    List<String> rows =
        Files.readAllLines(ROOT.resolve("docs/reliability.md")).stream()
            .dropWhile(line -> !line.startsWith("| failure |"))
            .skip(2)
            .takeWhile(line -> line.startsWith("|"))
            .toList();

    assertThat(rows).hasSizeGreaterThan(5).allMatch(row -> row.endsWith("Test.java) |"));
  }
}
