package io.varve.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.testing.nodes.TestCluster;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Tests features that need a format level. A new cluster starts at the newest. */
@Timeout(120)
class FormatLevelCommandsTest {
  private static final String EVENT =
      "{\"source\":\"s\",\"type\":\"T\",\"data\":%d,\"recorded\":\"%s\"}\n";

  @TempDir Path directory;
  private TestCluster cluster;
  private Cli cli;

  @BeforeEach
  void start() {
    cluster = TestCluster.whole(directory.resolve("data"), 3).start().awaitReady();
    cli = new Cli().with("VARVE_TARGET", cluster.target());
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  void importOfRecordedTimesIsRefusedAtTheFirstLevel(@TempDir Path data) {
    try (TestCluster first =
        TestCluster.whole(data, 1, config -> config.raftBuilder().storeBuilder().formatLevel(1))) {
      Cli ofFirst = new Cli().with("VARVE_TARGET", first.start().awaitReady().target());

      Cli.Result refused =
          ofFirst
              .input(EVENT.formatted(1, "2020-01-01T00:00:00Z"))
              .run("import", "--as", "copy", "--keep-recorded", "--void-invalid");

      assertThat(refused.exit()).isOne();
      assertThat(refused.err()).contains("varve cluster activate");
      assertThat(ofFirst.run("read", "--json").json()).isEmpty();
    }
  }

  @Test
  void newClusterHasNewestLevelAndImportKeepsRecordedTimes() {
    JsonNode described = cli.run("cluster", "describe", "--json").onlyJson();
    assertThat(described.get("formatLevel").asInt()).isEqualTo(11);
    assertThat(described.get("newestFormatLevel").asInt()).isEqualTo(11);
    assertThat(described.get("activationWaitsFor")).isEmpty();
    assertThat(cli.run("cluster", "describe").lines()).contains("format level 11");
    assertThat(cli.run("cluster", "activate").out()).isEqualTo("format level 11 is active\n");
    assertThat(cli.run("cluster", "activate", "--json").onlyJson().get("formatLevel").asInt())
        .isEqualTo(11);

    String export =
        EVENT.formatted(1, "2020-01-01T00:00:00.000001Z")
            + EVENT.formatted(2, "2020-01-01T00:00:00.000001Z")
            + EVENT.formatted(3, "2021-01-01T00:00:00Z");
    for (int expected : new int[] {3, 0}) {
      Cli.Result imported =
          cli.input(export).run("import", "--as", "copy", "--keep-recorded", "--json");
      assertThat(imported.err()).isEmpty();
      assertThat(imported.onlyJson().get("events").asInt()).isEqualTo(expected);
    }
    assertThat(cli.run("read", "--json").json())
        .extracting(event -> event.get("recorded").asString())
        .containsExactly(
            "2020-01-01T00:00:00.000001Z",
            "2020-01-01T00:00:00.000001Z",
            "2021-01-01T00:00:00.000000Z");

    refused(EVENT.formatted(4, "2020-06-01T00:00:00Z"), "before the log's last recorded time");
    refused(EVENT.formatted(4, "2999-01-01T00:00:00Z"), "in the future");
    refused("{\"source\":\"s\",\"type\":\"T\"}", "line 1: it has no recorded time");
    assertThat(cli.run("import", "--as", "x", "--keep-recorded", "--recorded-as-occurred").exit())
        .isEqualTo(2);
  }

  private void refused(String line, String why) {
    Cli.Result result = cli.input(line).run("import", "--as", "other", "--keep-recorded");
    assertThat(result.exit()).isEqualTo(1);
    assertThat(result.err()).contains(why);
  }
}
