package io.varve.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.gateway.pages.Browser;
import io.varve.gateway.pages.InEachBrowser;
import io.varve.testing.Checkout;
import io.varve.testing.NodePackages;
import io.varve.testing.ProgramRun;
import io.varve.testing.StartsFirst;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the tests of {@code varve-local.js} under Node.js and in browsers. */
@StartsFirst
@Tag("system")
class VarveLocalJsTest {
  private static final Path TESTS = Checkout.file("client/local/test");
  private static final Duration LIMIT = Duration.ofMinutes(9);

  @BeforeAll
  static void needsNode() throws IOException, InterruptedException {
    NodePackages.requireNode();
  }

  @Tag("sample")
  @Test
  void nodeTestsPass() throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of("node", "--test", "--test-reporter=tap"));
    try (Stream<Path> files = Files.list(TESTS)) {
      files
          .map(Path::toString)
          .filter(file -> file.endsWith(".test.mjs"))
          .sorted()
          .forEach(command::add);
    }

    ProgramRun run = ProgramRun.of(TESTS, LIMIT, command.toArray(String[]::new));

    assertThat(run.exit()).as(failures(run.output())).isZero();
    assertThat(run.output())
        .contains("\n# fail 0\n")
        .contains("\n# skipped 0\n")
        .doesNotContain("\n# pass 0\n");
  }

  @InEachBrowser
  void browserTestsPass(Browser.Engine engine) throws IOException, InterruptedException {
    ProgramRun run = ProgramRun.of(TESTS, LIMIT, "node", "chromium.mjs", engine.toString());

    assertThat(run.exit()).as(run.output()).isZero();
  }

  /** Extracts the failed tests from TAP output, or returns all output if it lists none. */
  private static String failures(String output) {
    StringBuilder failures = new StringBuilder();
    boolean failed = false;
    for (String line : output.lines().toList()) {
      String start = line.stripLeading();
      if (start.startsWith("not ok ")) {
        failed = true;
      } else if (start.startsWith("ok ") || start.startsWith("# Subtest")) {
        failed = false;
      }
      if (failed) {
        failures.append(line).append('\n');
      }
    }
    return failures.isEmpty() ? output : failures.toString();
  }
}
