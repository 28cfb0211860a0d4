package io.varve.cli.events;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.cli.SharedCluster;
import io.varve.testing.Eventually;
import io.varve.testing.nodes.TestCluster;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Tests {@code read}, {@code tail}, {@code source} and {@code head}. */
@ExtendWith(SharedCluster.class)
class ReadingTest {
  private Cli cli = new Cli();
  private String source = "";

  @BeforeEach
  void writeFive(Cli cli) {
    this.cli = cli;
    this.source = "reading-" + UUID.randomUUID();
    append(1, 2, 3, 4, 5);
  }

  @Test
  void readsOneSource() {
    assertThat(versions("read", "--source", source)).containsExactly(1, 2, 3, 4, 5);
    assertThat(versions("read", "--source", source, "--limit", "2")).containsExactly(1, 2);
    assertThat(versions("read", "--source", source, "--backward", "--limit", "2"))
        .containsExactly(5, 4);
    assertThat(versions("read", "--source", source + "-none")).isEmpty();
  }

  @Test
  void readsByFilter() {
    String odd =
        "{\"anyOf\":[{\"tags\":[\"odd\"],\"source\":\"" + source + "\",\"types\":[\"T\",\"U\"]}]}";

    assertThat(versions("read", "--filter", odd)).containsExactly(1, 3, 5);
    assertThat(versions("read", "--filter", odd, "--backward")).containsExactly(5, 3, 1);
  }

  @Test
  void excludesTypes() {
    assertThat(cli.run("append", "--source", source, "--type", "Heartbeat").exit()).isZero();
    String filter = "{\"anyOf\":[{\"source\":\"" + source + "\"}],\"exceptTypes\":[\"Heartbeat\"]}";

    assertThat(versions("read", "--filter", filter)).containsExactly(1, 2, 3, 4, 5);
    assertThat(versions("read", "--filter", filter, "--except-type", "T")).isEmpty();
    assertThat(versions("read", "--source", source, "--except-type", "T")).containsExactly(6);
    assertThat(cli.run("read", "--json", "--except-type", "T").json())
        .isNotEmpty()
        .noneMatch(event -> event.get("type").asString().equals("T"));
  }

  @Test
  void readsFromAPosition() {
    List<JsonNode> all = cli.run("read", "--json", "--source", source).json();
    String third = all.get(2).get("position").asString();

    assertThat(versions("read", "--source", source, "--from", third)).containsExactly(3, 4, 5);
    assertThat(versions("read", "--source", source, "--from", third, "--backward"))
        .containsExactly(3, 2, 1);
    assertThat(cli.run("read", "--json", "--from", third, "--limit", "1").onlyJson())
        .isEqualTo(all.get(2));
  }

  @Test
  void localReadsSucceedWithoutAMajority(@TempDir Path directory) {
    try (TestCluster cluster = TestCluster.whole(directory, 3).start().awaitReady()) {
      String survivor = cluster.othersThan(cluster.awaitLeader()).get(0);
      cli = new Cli().with("VARVE_TARGET", cluster.address(survivor));
      append(1, 2);
      long head = cli.run("head", "--json").done().get("head").asLong();
      cluster.awaitHead(survivor, head);
      cluster.othersThan(survivor).forEach(cluster::stop);

      assertThat(versions("read", "--local", "--source", source)).containsExactly(1, 2);
      assertThat(cli.run("head", "--local", "--json").done().get("head").asLong()).isEqualTo(head);
      assertThat(cli.run("head", "--deadline", "1").exit()).as("without --local").isNotZero();
    }
  }

  @Test
  void emptyFilterIsRejected() {
    Cli.Result result = cli.run("read", "--json", "--filter", "{\"anyOf\":[]}");

    assertThat(result.exit()).isEqualTo(1);
    assertThat(result.onlyJson().get("code").asString()).isEqualTo("INVALID_ARGUMENT");
  }

  @Test
  void textOutputIsAligned() {
    List<String> lines = cli.run("read", "--source", source).lines();

    assertThat(lines).hasSize(5);
    assertThat(lines.get(0))
        .matches(
            " *\\d+  \\d{4}-\\d\\d-\\d\\d \\d\\d:\\d\\d:\\d\\d\\.\\d{3}Z  "
                + source
                + " v1  T +\\{\"n\":1\\}  #odd");
    assertThat(lines.stream().map(line -> line.indexOf("{\"n\"")).distinct()).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"read --source", "tail --limit 1 --source", "latest"})
  void occurredTimeIsShownOnlyIfSet(String command) {
    String about = source + "-occurred";
    cli.input(
            "{\"source\":\""
                + about
                + "\",\"type\":\"T\",\"key\":\"k\",\"occurred\":\"2020-02-29T12:30:00.5Z\"}")
        .run("import", "--as", about);

    assertThat(cli.run((command + " " + about).split(" ")).lines().get(0))
        .contains("  occurred=2020-02-29T12:30:00.500Z");
    assertThat(cli.run("read", "--source", source).out()).doesNotContain("occurred");
  }

  @Test
  void controlCharactersAreEscaped() {
    cli.run("append", "--source", source + "\u001b[2J", "--type", "T\r");

    assertThat(cli.run("read", "--source", source + "\u001b[2J").out())
        .contains("\\u001b[2J")
        .contains("T\\u000d")
        .doesNotContain("\u001b", "\r");
  }

  @Test
  void sourceCommandReportsVersionAndLastPosition() {
    JsonNode state = cli.run("source", source, "--json").onlyJson();

    assertThat(state.get("source").asString()).isEqualTo(source);
    assertThat(state.get("version").asLong()).isEqualTo(5);
    assertThat(state.get("lastPosition").asLong())
        .isPositive()
        .isLessThanOrEqualTo(state.get("head").asLong());
    assertThat(cli.run("source", source).out()).startsWith(source + " is at version 5;");
    assertThat(cli.run("source", source + "-none").out()).contains("does not exist");
  }

  @Test
  void headCommandReportsPositionTimeAndLogIdentity() {
    JsonNode head = cli.run("head", "--json").onlyJson();

    assertThat(head.get("head").asLong()).isGreaterThanOrEqualTo(5);
    assertThat(head.get("recorded").asString()).endsWith("Z");
    assertThat(UUID.fromString(head.get("logIdentity").asString())).isNotNull();
    assertThat(cli.run("head").out()).matches("\\d+  recorded .*Z\n");
  }

  @Test
  void tailPrintsExistingAndNewEventsUntilStopped() throws Exception {
    Cli.Running tail = cli.start("tail", "--json", "--source", source);
    Eventually.holds(() -> tail.out().lines().count() == 5);

    append(6);
    Eventually.holds(() -> tail.out().lines().count() == 6);
    tail.stop();
    Cli.Result result = tail.result().get(20, TimeUnit.SECONDS);

    assertThat(result.exit()).isZero();
    assertThat(result.json())
        .extracting(event -> event.get("version").asInt())
        .containsExactly(1, 2, 3, 4, 5, 6);
    assertThat(result.err()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"--source", "--filter"})
  void tailFromHeadPrintsOnlyNewEvents(String by) throws Exception {
    String selected =
        by.equals("--source") ? source : "{\"anyOf\":[{\"source\":\"" + source + "\"}]}";
    Cli.Running tail = cli.start("tail", "--json", by, selected, "--from", "head", "--limit", "1");

    // The start of the subscription is not observable, so append until an event arrives.
    Eventually.holds(() -> {
      append(6);
      return tail.result().isDone();
    });

    assertThat(tail.result().get().onlyJson().get("version").asInt()).isGreaterThan(5);
  }

  @Test
  void tailStartsAtGivenPosition() {
    List<JsonNode> all = cli.run("read", "--json", "--source", source).json();

    assertThat(
            versions(
                "tail",
                "--source",
                source,
                "--from",
                all.get(2).get("position").asString(),
                "--limit",
                "3"))
        .containsExactly(3, 4, 5);
  }

  private void append(int... numbers) {
    for (int n : numbers) {
      Cli.Result result =
          cli.run(
              "append",
              "--source",
              source,
              "--type",
              "T",
              "--data",
              "{\"n\":" + n + "}",
              "--tag",
              n % 2 == 0 ? "even" : "odd");
      assertThat(result.exit()).as(result.err()).isZero();
    }
  }

  private List<Integer> versions(String... arguments) {
    String[] withJson = java.util.Arrays.copyOf(arguments, arguments.length + 1);
    withJson[arguments.length] = "--json";
    Cli.Result result = cli.run(withJson);
    assertThat(result.exit()).as(result.err()).isZero();
    return result.json().stream().map(event -> event.get("version").asInt()).toList();
  }
}
