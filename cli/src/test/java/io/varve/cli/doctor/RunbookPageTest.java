package io.varve.cli.doctor;

import static io.varve.testing.Manual.snippet;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.CliNodes;
import io.varve.testing.Eventually;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Causes the failures that docs/runbook.md describes, and repairs them with the page's commands.
 */
@Timeout(180)
@Tag("integration")
class RunbookPageTest {
  @TempDir Path directory;

  /** Runs the page's commands, except those that {@link RunbookRecoveryTest} covers. */
  @Test
  void documentedCommandsRepairCluster() throws Exception {
    try (CliNodes nodes = new CliNodes(directory)) {
      Runbook runbook = new Runbook(nodes, directory);
      nodes.startAll();
      nodes.cli().wholeCluster();
      assertThat(runbook.run(0, snippet("runbook-check-cluster"), 0))
          .contains("3 of 3 members vote");
      assertThat(runbook.run(1, snippet("runbook-check-node"), 0)).contains("it is running here");

      nodes.stop();
      assertThat(doctor(nodes)).contains("docs/runbook.md#no-node-answers");
      String start = snippet("runbook-start-all");
      for (int node = 0; node < 3; node++) {
        runbook.run(node, start, 0);
      }
      nodes.startAll();

      nodes.stop(1);
      nodes.stop(2);
      Eventually.holds(() -> doctor(nodes).contains("docs/runbook.md#no-leader"));
      assertThat(runbook.run(0, snippet("runbook-describe"), 0)).contains("n2", "n3");
      runbook.run(2, snippet("runbook-start-missing"), 0);
      Eventually.holds(() -> doctor(nodes).contains("2 of 3 members vote: if one more fails"));

      assertThat(runbook.run(1, snippet("runbook-check-stopped-node"), 1))
          .contains("is free", "holds this node's data");

      nodes.startAll();
      assertThat(nodes.cli().run("append", "--source", "s", "--type", "T").exit()).isZero();
      runbook.run(2, snippet("runbook-replace-disk"), 0);
      nodes.startAll();
      assertThat(Path.of(nodes.data(2) + ".old")).isNotEmptyDirectory();
      Eventually.holds(() -> doctor(nodes).contains("3 of 3 members vote"));
      assertThat(nodes.cli().run("verify").exit()).isZero();

      assertThat(runbook.run(2, snippet("runbook-disk-usage"), 0)).contains("%");
      assertThat(runbook.run(0, snippet("runbook-transfer-leader"), 0)).endsWith(" leads\n");
      assertThat(runbook.run(0, snippet("runbook-activate"), 0)).contains("format level");
      runbook.run(0, snippet("runbook-bundle"), 0);
      assertThat(directory.resolve("support.zip")).isNotEmptyFile();
    }
  }

  private static String doctor(CliNodes nodes) {
    return nodes.cli().run("doctor", "--deadline", "2").out();
  }
}
