package io.varve.cli.shares;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.testing.nodes.TestCluster;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ShareCommandsTest {
  private Cli cli = new Cli();

  private Cli.Result run(String words) {
    return cli.run((words + " --deadline=60").split(" ", -1));
  }

  @Test
  void addsListsAndRemoves(@TempDir Path directory) {
    try (TestCluster node = TestCluster.whole(directory, 1).start().awaitReady()) {
      cli = cli.with("VARVE_TARGET", node.target());
      run("share add p/7/ --user ada --read-only --json").done();
      run("share add q/ --client " + "c".repeat(43) + " --json").done();
      assertThat(run("share list --user ada --json").lines())
          .containsExactly("{\"user\":\"ada\",\"prefix\":\"p/7/\",\"access\":\"read\"}");

      for (String ineffective : List.of("p/7", "p/7/notes/")) {
        assertThat(run("share remove " + ineffective + " --user ada").err())
            .contains("no share of exactly");
        run("share add " + ineffective + " --user ada --json").done();
        Cli.Result result = run("share remove " + ineffective + " --user ada");
        assertThat(result.exit()).isNotZero();
        assertThat(result.err()).contains("keeps access");
      }
      run("share add p/ --user ada --json").done();
      assertThat(run("share add p/7/ --user ada --read-only").err())
          .contains("can append through a wider one");
      assertThat(run("share remove p/ --user ada").err()).contains("keeps access");
      run("share remove p/7/ --user ada --json").done();
      assertThat(run("share list").lines())
          .singleElement()
          .asString()
          .endsWith("q/  readAndAppend");
      assertThat(run("rule set --prefix _varve/shares/ --max-count 1 --yes").err())
          .contains("must be kept");

      assertThat(run("share add projects/7 --user bob").err()).contains("Warning", "projects/70");
      assertThat(run("share add projects/7/ --user bob").err()).isEmpty();
    }
  }

  @Test
  void needsExactlyOneHolder() {
    assertThat(run("share add p/").err()).contains("--user or --client");
    assertThat(run("share remove p/ --user a --client b").err()).contains("mutually exclusive");
  }
}
