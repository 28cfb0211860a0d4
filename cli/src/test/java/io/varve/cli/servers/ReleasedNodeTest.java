package io.varve.cli.servers;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.cli.servers.ReleasedNode.Form;
import io.varve.testing.Releases;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.JsonNode;

/**
 * Compares a {@link ReleasedNode} with the release's own output. The quick tier opens only the
 * newest release's, so it does not grow with each release.
 */
class ReleasedNodeTest {
  private static final List<String> LOGS =
      List.of("shares", "expiry", "paused", "groups", SelectionFixture.LOG, IndexFixture.LOG);

  @TempDir Path directory;

  @ParameterizedTest
  @EnumSource
  void newestReleasesNodeIsIntact(Form form) throws IOException {
    assertIntact(Releases.newestDataSet(), form);
  }

  static Stream<Arguments> olderNodes() {
    return ReleasedNode.olderSets().flatMap(ReleasedNode::inEachForm);
  }

  @Tag("integration")
  @ParameterizedTest(allowZeroInvocations = true)
  @MethodSource("olderNodes")
  void olderReleasesNodeIsIntact(Path set, Form form) throws IOException {
    assertIntact(set, form);
  }

  private void assertIntact(Path set, Form form) throws IOException {
    try (ReleasedNode node = new ReleasedNode(set, form, directory)) {
      if (form == Form.KILLED) {
        assertThat(node.inspect("shares").done().get("head").asInt())
            .as("the store ends before the withdrawals, so the rest is replayed")
            .isEqualTo(4);
        if (ReleasedErasedFields.areIn(node)) {
          ReleasedErasedFields.assertLaterErasuresAreOnlyInRaftLog(node);
        }
      }
      if (form == Form.STOPPED && ReleasedAppendIds.areIn(node)) {
        // The store is still as the release has left it.
        ReleasedAppendIds.assertRowsAreOmitted(node);
      }
      if (form == Form.BACKUP) {
        // A restore appends to each log, so only its report has the hashes of the saved heads.
        Map<String, JsonNode> restored = new HashMap<>();
        node.restore(ReleasedNode.ROTATED_KEY)
            .done()
            .get("logs")
            .forEach(log -> restored.put(log.get("log").asString(), log));
        assertSameChains(node, restored::get);
        node.startWithIndexJobPaused();
      } else {
        node.startWithIndexJobPaused();
        assertSameChains(
            node, log -> node.cli().run("verify", "--log", log, "--json").done().at("/nodes/0"));
      }

      assertThat(list(node, "share", "shares").out())
          .isEqualTo(Files.readString(node.saved("shares.jsonl")));
      assertThat(list(node, "timer", "paused").out())
          .isEqualTo(Files.readString(node.saved("timers.jsonl")));
      Cli.Result indexes = list(node, "index", IndexFixture.LOG);
      assertThat(indexes.out()).isEqualTo(Files.readString(node.saved("indexes.jsonl")));
      assertThat(indexes.json())
          .map(index -> index.get("state").asString())
          .containsExactly("ready", "dropping", "building");
      if (ReleasedErasedFields.areIn(node)) {
        ReleasedErasedFields.assertIntact(node);
      }
      if (ReleasedAppendIds.areIn(node)) {
        ReleasedAppendIds.assertRetriesAreRecognised(node);
        node.stop();
        ReleasedAppendIds.assertRowsAreOmitted(node);
      }
    }
  }

  private static void assertSameChains(ReleasedNode node, Function<String, JsonNode> reportOfLog)
      throws IOException {
    List<String> logs = new ArrayList<>(LOGS);
    if (ReleasedAppendIds.areIn(node)) {
      logs.add(AppendIdFixture.LOG);
    }
    if (ReleasedErasedFields.areIn(node)) {
      logs.addAll(ReleasedErasedFields.LOGS);
    }
    for (String log : logs) {
      JsonNode released = ReleasedFiles.read(node.saved("verify-" + log + ".json"));
      assertThat(reportOfLog.apply(log).get("chainHash"))
          .as(log)
          .isEqualTo(released.at("/nodes/0/chainHash"));
    }
  }

  private static Cli.Result list(ReleasedNode node, String command, String log) {
    return node.cli().run(command, "list", "--log", log, "--json");
  }
}
