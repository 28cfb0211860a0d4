package io.varve.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.Programs;
import io.varve.testing.TypeScriptPackage;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs the TypeScript client's unit tests and {@code client/scenarios}. */
@Tag("system")
@Tag("sample")
class TypeScriptClientTest {
  @TempDir static Path directory;

  private static Path built;

  @BeforeAll
  static void build() throws IOException, InterruptedException {
    built = TypeScriptPackage.build(directory);
  }

  @Test
  void unitTestsPass() {
    assertThat(Programs.run(List.of("npm", "--prefix", built.toString(), "run", "test:built")))
        .containsPattern("# pass [1-9]")
        .contains("# fail 0", "# skipped 0");
  }

  /** TypeScript never passes notices to {@code otherwise}. */
  static Stream<Scenario> scenarios() throws IOException {
    return Scenario.all().stream().filter(one -> !one.name().contains("go to the main one"));
  }

  @ParameterizedTest
  @MethodSource("scenarios")
  void clientPassesScenario(Scenario scenario) throws Exception {
    String program = built.resolve("target/test/scenario-driver.js").toString();
    try (ProcessDriver driver = new ProcessDriver(directory.resolve("errors"), "node", program)) {
      ScenarioPlayer.play(scenario, driver);
      driver.awaitEnd();
    }
  }
}
