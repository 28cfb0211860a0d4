package io.varve.client;

import io.varve.testing.PythonPackage;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks both Python APIs against {@code client/scenarios}. */
@Tag("system")
@Tag("sample")
class PythonScenariosTest {
  @TempDir Path directory;

  /** Python has no intent handlers, and never passes notices to {@code otherwise}. */
  static Stream<Scenario> scenarios() throws IOException {
    return Scenario.all().stream()
        .filter(one -> !one.name().contains("go to the main one"))
        .filter(one ->
            one.steps().stream().noneMatch(step -> step.path("call").asString().equals("decide")));
  }

  @ParameterizedTest
  @MethodSource("scenarios")
  void blockingApiPasses(Scenario scenario) throws Exception {
    play(scenario, PythonPackage.DEBIAN.command("tests/scenario_driver.py", "blocking"));
  }

  @ParameterizedTest
  @MethodSource("scenarios")
  void asyncioApiPasses(Scenario scenario) throws Exception {
    play(scenario, PythonPackage.NEWEST.command("tests/scenario_driver.py", "asyncio"));
  }

  private void play(Scenario scenario, List<String> command) throws Exception {
    try (ProcessDriver driver =
        new ProcessDriver(directory.resolve("errors"), command.toArray(String[]::new))) {
      ScenarioPlayer.play(scenario, driver);
      driver.awaitEnd();
    }
  }
}
