package io.varve.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.testing.Eventually;
import io.varve.testing.nodes.TestCluster;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("extended")
class StalledMemberTest {
  @Test
  void doctorReportsMemberWithStalledApply(@TempDir Path directory) {
    try (TestCluster cluster = TestCluster.whole(directory, 3).start().awaitReady()) {
      String stalled = cluster.othersThan(cluster.awaitLeader()).get(0);
      CompletableFuture<Void> released = new CompletableFuture<>();
      cluster.node(stalled).onApplied(head -> released.join());
      try {
        cluster.append("blocks-apply", 1);
        cluster.append("not-applied", 1);
        Eventually.holds("the stall to be detected", () -> !cluster.node(stalled).ready());

        Cli.Result doctor =
            new Cli().run("doctor", "--deadline", "60", "--target", cluster.target());

        assertThat(doctor.exit()).isOne();
        assertThat(doctor.out())
            .containsPattern(stalled + ".*not ready: it is stalled")
            .containsOnlyOnce("not ready")
            .contains("3 of 3 members vote");
      } finally {
        released.complete(null);
      }
      cluster.awaitReady();
    }
  }

  @Test
  void doctorReportsLeaderThatCannotCommit(@TempDir Path directory) {
    try (TestCluster cluster = TestCluster.whole(directory, 1).start().awaitReady()) {
      String leader = cluster.awaitLeader();
      CompletableFuture<Void> released = new CompletableFuture<>();
      cluster.node(leader).onApplied(head -> released.join());
      try {
        cluster.append("blocks-apply", 1);
        var _ = cluster.submit(leader, "not-applied");
        Eventually.holds("the stall to be detected", () -> !cluster.node(leader).ready());

        Cli.Result doctor = new Cli().run("doctor", "--target", cluster.target());

        assertThat(doctor.exit()).isOne();
        assertThat(doctor.out())
            .containsPattern(leader + ".*not ready: appends cannot commit")
            .contains("docs/runbook.md#a-node-is-not-ready");
        assertThat(cluster.node(leader).leads()).as("a single node never steps down").isTrue();
      } finally {
        released.complete(null);
      }
      cluster.awaitReady();
    }
  }
}
