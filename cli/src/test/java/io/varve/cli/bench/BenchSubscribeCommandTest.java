package io.varve.cli.bench;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.testing.nodes.TestCluster;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

@Tag("integration")
class BenchSubscribeCommandTest {

  /** Uses its own small log, so that catching up is fast. */
  @Test
  void subscribersCatchUpRepeatedly(@TempDir Path directory) {
    Cli.Result result;
    try (TestCluster node = TestCluster.whole(directory, 1).start().awaitReady()) {
      Cli cli = new Cli().with("VARVE_TARGET", node.target());
      for (int i = 0; i < 3; i++) {
        cli.run("append", "--source", "subscribe-bench", "--type", "T");
      }

      result = cli.run("bench", "subscribe", "--in-flight", "2", "--seconds", "1", "--json");
    }

    assertThat(result.exit()).isZero();
    JsonNode answer = result.onlyJson();
    assertThat(answer.get("scenario").asString()).isEqualTo("subscribe");
    assertThat(answer.get("ops_per_s").asLong()).isPositive();
    assertThat(answer.get("events_per_s").asLong())
        .isGreaterThanOrEqualTo(2 * answer.get("ops_per_s").asLong());
    assertThat(answer.get("p99_us").asLong()).isPositive();
    assertThat(answer.get("errors").asInt()).isZero();
  }
}
