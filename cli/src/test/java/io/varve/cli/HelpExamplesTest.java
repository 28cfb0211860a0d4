package io.varve.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks that commands have examples in their help, and that the examples parse. */
class HelpExamplesTest {
  private static final List<String> WITHOUT_EXAMPLES =
      List.of(
          "demo",
          "dev",
          "node",
          "gateway",
          "completion",
          "bench append",
          "bench read",
          "bench command",
          "bench subscribe",
          "bench drain");

  static List<String> commands() {
    return CommandNames.all().stream().filter(name -> !WITHOUT_EXAMPLES.contains(name)).toList();
  }

  @ParameterizedTest
  @MethodSource("commands")
  void helpExamplesParse(String command) throws Exception {
    List<String> examples =
        new Cli()
            .run((command + " --help").split(" ")).lines().stream()
                .filter(line -> line.startsWith("  varve "))
                .toList();

    assertThat(examples).anyMatch(example -> example.startsWith("  varve " + command));
    for (String example : examples) {
      List<String> words = new ArrayList<>(words(example.split(" [|>#] | >|  #", 2)[0]));
      assertThat(words.remove(0)).isEqualTo("varve");
      // With --help before any "--", the arguments are parsed but the command does not run.
      words.add(words.contains("--") ? words.indexOf("--") : words.size(), "--help");
      Cli.Result result = new Cli().run(words.toArray(String[]::new));
      assertThat(result.exit()).as(example + "\n" + result.err()).isZero();
    }
  }

  /** Splits a line into words with bash. */
  private static List<String> words(String line) throws IOException, InterruptedException {
    Process process = new ProcessBuilder("bash", "-c", "printf '%s\\0' " + line).start();
    process.getOutputStream().close();
    String words = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor(30, TimeUnit.SECONDS)).isTrue();
    return Arrays.asList(words.split("\0"));
  }
}
