package io.varve.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.Checkout;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Checks that {@code .ci/run}, without arguments, runs a test of every guarantee. */
class GuaranteesPageTest {
  private static final Path PROMISES = Checkout.file("docs/guarantees.md");
  private static final Path TESTS = Checkout.file("docs/guarantee-tests.md");
  private static final Pattern PROMISE_HEADING = Pattern.compile("(?m)^### (.+)$");
  private static final Pattern PROMISE_CELL = Pattern.compile("(?m)^\\| \\[(.+?)]");
  private static final Pattern TEST_LINK = Pattern.compile("\\(([^()]*Test\\.java)\\)");
  private static final Pattern NIGHTLY_CLASS =
      Pattern.compile("(?m)^@Tag\\(\"(extended|system|faults|kubernetes)\"\\)");
  private static final Pattern SAMPLED = Pattern.compile("@Tag\\(\"(sample|smoke)\"\\)");

  @Test
  void everyPromiseHasOneRowOfTests() {
    assertThat(names(PROMISE_CELL, TESTS))
        .isNotEmpty()
        .doesNotHaveDuplicates()
        .containsExactlyElementsOf(names(PROMISE_HEADING, PROMISES));
  }

  @Test
  void everyGuaranteeCitesATestThatRunsOnEveryChange() throws IOException {
    List<String> guarantees =
        Files.readAllLines(TESTS).stream().filter(line -> line.startsWith("| [")).toList();

    assertThat(guarantees).isNotEmpty().allMatch(GuaranteesPageTest::citesATestOfTheGate);
  }

  @Test
  void rejectsAGuaranteeWithOnlyNightlyTests() {
    String nightly = "../tests/faults/src/test/java/io/varve/faults/RandomKillsTest.java";

    assertThat(citesATestOfTheGate("| **Order** | [test](" + nightly + ") |")).isFalse();
  }

  private static List<String> names(Pattern pattern, Path page) {
    return pattern.matcher(read(page)).results().map(match -> match.group(1)).toList();
  }

  private static boolean citesATestOfTheGate(String guarantee) {
    return TEST_LINK
        .matcher(guarantee)
        .results()
        .map(link -> read(TESTS.resolveSibling(link.group(1))))
        .anyMatch(
            source -> SAMPLED.matcher(source).find() || !NIGHTLY_CLASS.matcher(source).find());
  }

  private static String read(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
