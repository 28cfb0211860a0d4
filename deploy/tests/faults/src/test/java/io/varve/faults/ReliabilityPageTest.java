package io.varve.faults;

import static io.varve.testing.Checkout.ROOT;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks the tests that {@code docs/reliability.md} cites. */
class ReliabilityPageTest {

  private static final Pattern TEST = Pattern.compile("`(\\w+Test)`");
  private static final Pattern ROW = Pattern.compile("(?m)^\\| .* \\| .* \\| (.*) \\|$");

  @Test
  void everyFailureModeCitesAnExistingTest() throws IOException {
    String page = Files.readString(ROOT.resolve("docs/reliability.md"));
    String faults = page.substring(page.indexOf("## Failure modes"), page.indexOf("## Full"));
    Set<String> tests = tests();

    Set<String> named = new TreeSet<>();
    Matcher rows = ROW.matcher(faults);
    rows.find();
    while (rows.find()) {
      Matcher inRow = TEST.matcher(rows.group(1));
      assertThat(inRow.find() || rows.group(1).equals("see below"))
          .as("a test in: %s", rows.group())
          .isTrue();
    }
    for (Matcher test = TEST.matcher(page); test.find(); ) {
      named.add(test.group(1));
    }

    assertThat(named).hasSizeGreaterThan(5).isSubsetOf(tests);
  }

  private static Set<String> tests() throws IOException {
    try (Stream<Path> files = Files.walk(ROOT)) {
      return files
          .filter(path -> path.toString().contains("/src/test/java/"))
          .map(path -> path.getFileName().toString())
          .filter(name -> name.endsWith("Test.java"))
          .map(name -> name.substring(0, name.length() - ".java".length()))
          .collect(Collectors.toSet());
    }
  }
}
