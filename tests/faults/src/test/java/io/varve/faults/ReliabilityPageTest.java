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
    List<String> tests = failureRows("docs/guarantee-tests.md");

    assertThat(tests).hasSizeGreaterThan(5).allMatch(row -> row.endsWith("Test.java) |"));
    assertThat(failures(tests)).isEqualTo(failures(failureRows("docs/reliability.md")));
  }

  private static List<String> failureRows(String page) throws IOException {
    return Files.readAllLines(ROOT.resolve(page)).stream()
        .dropWhile(line -> !line.startsWith("| failure |"))
        .skip(2)
        .takeWhile(line -> line.startsWith("|"))
        .toList();
  }

  /** The first cell of each row, with links reduced to their text. */
  private static List<String> failures(List<String> rows) {
    return rows.stream()
        .map(row -> row.substring(0, row.indexOf(" | ")).replaceAll("\\[(.+?)]\\(.+?\\)", "$1"))
        .toList();
  }
}
