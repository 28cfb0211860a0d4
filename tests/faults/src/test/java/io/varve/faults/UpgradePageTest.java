package io.varve.faults;

import static io.varve.testing.Manual.snippet;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.testing.Programs;
import io.varve.testing.nodes.TestCluster;
import io.varve.testing.processes.Release;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The example of an older program in docs/upgrade.md. This tier builds the releases. */
@Tag("faults")
class UpgradePageTest {
  @Test
  void olderCommandAppendsButCannotEraseAfterAShare(@TempDir Path directory) throws IOException {
    List<String> shown = snippet("upgrade-older-erase").lines().toList();
    String erase = shown.get(0).substring("$ varve ".length());
    Path older = Release.of("836df55").distribution().orElseThrow().resolve("varve");
    try (TestCluster cluster = TestCluster.whole(directory, 1).start().awaitReady()) {
      Cli cli = new Cli().with("VARVE_TARGET", cluster.target());
      cli.run("share", "add", "projects/7/", "--user=alice", "--json").done();
      String script = "\"$0\" append --source customer-7 --type T && ! \"$0\" " + erase + " 2>&1";

      assertThat(
              Programs.run(
                      List.of(
                          "env",
                          "VARVE_TARGET=" + cluster.target(),
                          "sh",
                          "-c",
                          script,
                          older.toString()))
                  .lines())
          .contains(shown.get(1));
      assertThat(cli.run((erase + " --json").split(" ", -1)).done().get("events").asInt()).isOne();
    }
  }
}
