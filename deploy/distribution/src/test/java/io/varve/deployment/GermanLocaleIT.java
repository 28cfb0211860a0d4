package io.varve.deployment;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.Checkout;
import io.varve.testing.Eventually;
import io.varve.testing.Manual;
import io.varve.testing.Ports;
import io.varve.testing.Programs;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the launcher where the C library translates its error messages. */
@Tag("system")
class GermanLocaleIT {
  private static final String LAUNCHER = Checkout.file("deploy/target/varve/varve").toString();

  @TempDir Path directory;

  @BeforeEach
  void installLocale() {
    Programs.run(List.of("localedef", "-i", "de_DE", "-f", "UTF-8", directory + "/de_DE.UTF-8"));
    assertThat(run("cat /no/file || true")).contains("nicht gefunden");
  }

  private List<String> inGerman(String script) {
    String locale = "cd \"$1\"; export LOCPATH=$PWD LC_ALL=de_DE.UTF-8 LANGUAGE=de:fr\n";
    return List.of("bash", "-c", locale + script, LAUNCHER, directory.toString());
  }

  private String run(String script) {
    return Programs.run(inGerman(script));
  }

  @Test
  void commandsRecognizeSystemErrors() {
    assertThat(run("\"$0\" --help >/dev/full || true")).contains("No space left on device");
    assertThat(run("exec 3> >(true); wait $!; \"$0\" --help >&3; echo exit $?"))
        .as("a broken pipe is no failure")
        .contains("exit 0");
  }

  @Test
  void consumersProgramKeepsTheUsersLanguage() throws Exception {
    int port = Ports.reserveRange(2);
    Files.writeString(
        directory.resolve("node.yaml"),
        Manual.snippet("development-node")
            .replace(":4700\n", ":" + port + "\n")
            .replace(":4703\n", ":" + (port + 1) + "\n"));
    String varve = "export VARVE_TARGET=127.0.0.1:" + port + "; exec \"$0\" ";
    Process node = start("VARVE_MEMORY=512MiB exec \"$0\" node --config node.yaml", "node");
    try {
      run(varve + "append --source s --type T --deadline 60");
      run(varve + "group create g --source s");
      Process consumer = start(varve + "group consume g -- printenv LANGUAGE", "consumer");
      try {
        Eventually.holds(() -> Files.readString(directory.resolve("consumer")).endsWith("\n"));
        assertThat(directory.resolve("consumer")).hasContent("de:fr");
      } finally {
        consumer.destroyForcibly().waitFor();
      }
    } finally {
      node.destroyForcibly().waitFor();
    }
  }

  private Process start(String script, String output) throws Exception {
    return new ProcessBuilder(inGerman(script))
        .redirectOutput(directory.resolve(output).toFile())
        .redirectError(ProcessBuilder.Redirect.DISCARD)
        .start();
  }
}
