package io.varve.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.cli.SharedCluster;
import io.varve.client.internal.json.Json;
import java.util.List;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests write failures on standard output, and the escaping of user-supplied text. */
@ExtendWith(SharedCluster.class)
class OutputTest {
  private static final String CONTROL_TEXT = "\033[31m\u009b\u202e\nforged";
  private static final String ESCAPED = "\\u001b[31m\\u009b\\u202e";

  private final String source = "output-" + UUID.randomUUID();

  @ParameterizedTest
  @CsvSource({
    "head, 5",
    "read, 5",
    "tail --from 1, 5",
    "cluster describe, 5",
    "append --source a --type T, 5",
    "--help, 5",
    "export, 1"
  })
  void fullDiskOnStdoutFailsCommand(String command, int exit, Cli cli) {
    cli.run("append", "--json", "--source", source, "--type", "T").done();

    Cli.Result result = cli.unwritable("No space left on device").run(command.split(" "));

    assertThat(result.exit()).isEqualTo(exit);
    assertThat(result.err()).contains("No space left on device");
  }

  @Test
  void brokenPipeFailsExportButNotRead(Cli cli) {
    cli.run("append", "--json", "--source", source, "--type", "T").done();
    cli.unwritable("Broken pipe");

    assertThat(cli.run("read").exit()).isZero();
    assertThat(cli.run("export").err()).contains("the export is not complete");
  }

  @ParameterizedTest
  @ValueSource(strings = {"read --source", "tail --source", "export --source", "latest"})
  void brokenPipeStopsReading(String command, Cli cli) {
    appendBacklog(cli);

    cli.unwritable("Broken pipe").run((command + " " + source).split(" "));

    assertThat(cli.failedWrites()).as("one line and its line break").isBetween(1, 2);
  }

  @Test
  void brokenPipeStopsConsumerWithoutAcknowledging(Cli cli, Cli piped) {
    appendBacklog(cli);
    cli.run("group", "create", source, "--source", source, "--json").done();

    Cli.Result result =
        piped.unwritable("Broken pipe").run("group", "consume", source, "--", "cat");

    assertThat(result.err()).containsOnlyOnce("output cannot be written");
    assertThat(cli.run("group", "describe", source, "--json").done().get("waiting").asInt())
        .isEqualTo(20);
    cli.run("group", "delete", source, "--yes", "--json").done();
  }

  private void appendBacklog(Cli cli) {
    String events =
        IntStream.range(0, 20)
            .mapToObj(
                key -> "{\"source\":\"%s\",\"type\":\"T\",\"key\":\"%d\"}\n".formatted(source, key))
            .collect(Collectors.joining());
    cli.input(events).run("import", "--json", "--as", source).done();
  }

  @Test
  void controlCharactersInUserTextAreEscaped(Cli cli) {
    String name = source + CONTROL_TEXT;
    String[] append = {
      "append",
      "--source",
      name,
      "--type",
      CONTROL_TEXT,
      "--key",
      CONTROL_TEXT,
      "--content-type",
      CONTROL_TEXT,
      "--data",
      "x"
    };
    String twice =
        Json.object(out -> {
          out.writeStringProperty("source", source);
          out.writeStringProperty("type", "T");
          out.writeName("tags");
          out.writeArray(new String[] {CONTROL_TEXT, CONTROL_TEXT}, 0, 2);
        });
    for (Cli.Result result :
        List.of(
            cli.run(append),
            cli.run("read", "--source", name),
            cli.run("read", "--json", "--source", name),
            cli.run("source", name),
            cli.run("latest", name),
            cli.run("append", "--source", name, "--type", "T", "--expected-version", "0"),
            cli.run(
                "append",
                "--source",
                source,
                "--type",
                "T",
                "--tag",
                CONTROL_TEXT,
                "--tag",
                CONTROL_TEXT),
            cli.input(twice).run("import", "--as", source))) {
      assertThat(result.out() + result.err())
          .containsIgnoringCase(ESCAPED)
          .doesNotContain("\033", "\u009b", "\u202e", "\nforged");
    }
  }
}
