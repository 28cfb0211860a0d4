package io.varve.cli.bench;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.cli.SharedCluster;
import io.varve.testing.Eventually;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

@ExtendWith(SharedCluster.class)
class BenchCommandCommandTest {

  @Test
  void fillsOnlyMissingHistorySpreadOverTheLog(Cli cli) {
    run(cli, "log create command-fill");
    // At this rate, a run executes at most one command.
    String bench =
        "bench command --log command-fill --events-per-source 3 --rate 0.001 --seconds 0.01"
            + " --warmup 0 --sources ";

    assertThat(run(cli, bench + 20).out()).contains(" on 20 sources, 2 of them busy, 32 in flight");
    List<JsonNode> events = run(cli, "read --log command-fill --json").json();
    assertThat(events).hasSizeBetween(60, 61);
    assertThat(events.stream().map(event -> event.get("source").asString()).limit(20))
        .doesNotHaveDuplicates()
        .allMatch(source -> source.startsWith("bench-command-"));

    run(cli, bench + 30);
    assertThat(run(cli, "read --log command-fill --json").json()).hasSizeBetween(90, 92);
  }

  @Test
  void retriesAndReportsConflicts(Cli cli) {
    run(cli, "log create command-conflicts");
    String bench =
        "bench command --log command-conflicts --sources 1 --events-per-source 5 --in-flight 4"
            + " --seconds 0.5 --warmup 0 --json";

    // On a busy machine, a short run may complete no command.
    JsonNode result =
        Eventually.value(
            () -> run(cli, bench).onlyJson(),
            json -> json.get("ops_per_s").asLong() > 0 && json.get("conflicts").asLong() > 0);

    assertThat(result.get("scenario").asString()).isEqualTo("command");
    assertThat(result.get("events_per_s").asLong()).isGreaterThan(result.get("ops_per_s").asLong());
    assertThat(result.get("errors").asLong()).isZero();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          --in-flight 1025             | --in-flight must be 1 to 1024: 1025
          --sources 0                  | --sources must be 1 to 1000000: 0
          --events-per-source -1       | --events-per-source must be 0 to 100000: -1
          --sources 5 --busy-sources 6 | --busy-sources must be 1 to 5: 6
          """)
  void rejectsValuesOutOfRange(String flags, String message, Cli cli) {
    assertThat(cli.run(("bench command " + flags).split(" ", -1)).err()).contains(message);
  }

  private static Cli.Result run(Cli cli, String line) {
    Cli.Result result = cli.run(line.split(" ", -1));
    assertThat(result.exit()).as(result.err()).isZero();
    return result;
  }
}
