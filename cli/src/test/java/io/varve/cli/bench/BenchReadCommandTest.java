package io.varve.cli.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.varve.cli.Cli;
import io.varve.cli.SharedCluster;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

@ExtendWith(SharedCluster.class)
@Tag("integration")
class BenchReadCommandTest {

  @ParameterizedTest
  @ValueSource(strings = {"--json", "--json --local"})
  void readsOneEventAtATime(String flags, Cli cli) {
    cli.run("append", "--source", "read-bench", "--type", "T");

    Cli.Result result =
        cli.run(("bench read --in-flight 4 --seconds 2 --warmup 0.1 " + flags).split(" "));

    assertThat(result.exit()).isZero();
    JsonNode answer = result.onlyJson();
    assertThat(answer.get("scenario").asString()).isEqualTo("read");
    assertThat(answer.get("in_flight").asInt()).isEqualTo(4);
    // The two counters are sampled one after the other, while reads continue.
    assertThat(answer.get("ops_per_s").asLong())
        .isPositive()
        .isCloseTo(answer.get("events_per_s").asLong(), withinPercentage(10));
    assertThat(answer.get("p50_us").asLong()).isPositive();
    assertThat(answer.get("errors").asInt()).isZero();
  }

  @Test
  void textReportShowsReadConsistency(Cli cli) {
    cli.run("append", "--source", "read-bench", "--type", "T");

    assertThat(cli.run("bench", "read", "--seconds", "0.2", "--warmup", "0").out())
        .contains(" linearizable reads/s of one event, 256 in flight");
  }

  @Test
  void runsFlagPrintsOneResultPerRun(Cli cli) {
    cli.run("append", "--source", "read-bench", "--type", "T");

    assertThat(
            cli.run("bench read --in-flight 2 --seconds 0.1 --warmup 0 --runs 2 --json".split(" "))
                .out())
        .hasLineCount(2);
    assertThat(cli.run("bench", "read", "--runs", "0").err())
        .contains("--runs must be 1 to 1000: 0");
  }
}
