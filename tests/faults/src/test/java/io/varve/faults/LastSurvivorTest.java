package io.varve.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.client.VarveClient;
import io.varve.testing.Eventually;
import io.varve.testing.processes.Attempt;
import io.varve.testing.processes.Clusters;
import io.varve.testing.processes.NodeProcess;
import io.varve.testing.processes.NodeYaml;
import io.varve.testing.processes.ProcessCluster;
import io.varve.testing.processes.ProcessCluster.Options;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** All nodes die and two disks are lost. A backup of the third must contain all its data. */
@Tag("faults")
class LastSurvivorTest {
  @RegisterExtension private final Clusters clusters = new Clusters();
  @TempDir Path directory;

  private final Commands varve = new Commands(256);

  @Test
  void survivorBackupIncludesRaftLogAndReportsUnconfirmedEvents() throws Exception {
    ProcessCluster cluster = clusters.create(Options.plain().with(NodeYaml.SLOW_ELECTIONS)).start();
    NodeProcess survivor = cluster.awaitLeader(TestScale.TIMEOUT).node();
    long acknowledged;
    try (VarveClient client = DeviceLoad.client(cluster)) {
      new DeviceLoad(client).fill(5_000, 50);
      acknowledged = cluster.awaitEqualHeads();
    }
    NodeProcess.killTogether(cluster.others(survivor));
    Attempt unacknowledged =
        cluster.connection(survivor).append(Caller.append("last", "last", 0, 0), TestScale.TIMEOUT);
    assertThat(unacknowledged).isNotInstanceOf(Attempt.Committed.class);
    survivor.kill();
    cluster.others(survivor).forEach(NodeProcess::wipe);
    assertThatThrownBy(() -> varve.run("inspect", survivor.dataDirectory()))
        .hasMessageContaining("everything it had is in its Raft log");

    JsonNode stopped = varve.json("backup", directory, "--data", survivor.dataDirectory());
    survivor.start();
    Eventually.holds("it to answer", () -> cluster.self(survivor).isPresent());
    String address = "127.0.0.1:" + survivor.clientPort();
    JsonNode lone = varve.json("backup", directory, "--from", address, "--local");

    for (JsonNode backup : List.of(stopped, lone)) {
      assertThat(backup.get("outcome").asString()).isEqualTo("complete");
      assertThat(backup.get("head").asLong()).isEqualTo(acknowledged + 1);
      assertThat(backup.get("unconfirmedFrom").asLong()).isBetween(1L, acknowledged + 1);
      varve.json("backup", "verify", directory, "--backup", backup.get("backup").asString());
    }
    assertThat(lone.get("chainHash")).isEqualTo(stopped.get("chainHash"));
  }
}
