package io.varve.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.processes.Clusters;
import io.varve.testing.processes.NodeProcess;
import io.varve.testing.processes.NodeYaml;
import io.varve.testing.processes.ProcessCluster;
import io.varve.testing.processes.ProcessCluster.Options;
import java.time.Duration;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Repeatedly kills random nodes under load, then audits every store. */
@Tag("faults")
class RandomKillsTest {
  private static final Duration LIMIT = TestScale.TIMEOUT;
  private static final int KILLS = TestScale.of(20, 200);
  private static final int WRITERS = 16;
  private static final int MAX_PAYLOAD_BYTES = 4_000;

  @RegisterExtension private final Clusters clusters = new Clusters();

  @Test
  void randomKillsLoseNoAppendsAndLeaveEqualChainHashes() throws Exception {
    SplittableRandom random = new SplittableRandom(TestScale.seed("random kills"));
    ProcessCluster cluster =
        clusters.create(Options.plain().with(NodeYaml.SMALL_SNAPSHOTS)).start();
    History history = new History();
    Set<String> snapshotsSeen = new TreeSet<>();
    int leadersKilled = 0;
    try (Caller caller = Caller.of(cluster, history);
        Load load = new Load(caller, WRITERS, MAX_PAYLOAD_BYTES, random.split());
        FixedRateLoad fixedRate = new FixedRateLoad(cluster, history)) {
      for (int kill = 1; kill <= KILLS; kill++) {
        load.awaitMore(1 + random.nextInt(300), LIMIT);
        NodeProcess chosen = cluster.node(1 + random.nextInt(3));
        // Ensure that at least one leader is killed.
        NodeProcess victim = kill == 1 ? cluster.awaitLeader(LIMIT).node() : chosen;
        leadersKilled +=
            cluster.leader().filter(leader -> leader.node().equals(victim)).isPresent() ? 1 : 0;
        victim.kill();
        DiskAudit.assertSoundAfterKill(victim);
        for (NodeProcess node : cluster.nodes()) {
          for (String snapshot : RaftFiles.snapshots(node.dataDirectory())) {
            snapshotsSeen.add(node + ":" + snapshot);
          }
        }
        if (random.nextBoolean()) {
          load.awaitMore(1 + random.nextInt(100), LIMIT); // Down for a while, or back at once.
        }
        victim.start();
      }
      load.awaitMore(100, LIMIT);
      load.stop();
      fixedRate.assertRecoversOnceHealthy(cluster);
      fixedRate.stop();
    }
    long head = FinalChecks.assertNothingLost(cluster, history);
    System.out.printf(
        "%d kills (%d of leaders), %d starts, %d acknowledged appends, head %d, %d snapshots"
            + " seen%n",
        KILLS,
        leadersKilled,
        cluster.nodes().stream().mapToInt(NodeProcess::starts).sum(),
        history.acknowledged(),
        head,
        snapshotsSeen.size());
    assertThat(snapshotsSeen).as("snapshots were taken while nodes were killed").isNotEmpty();
    assertThat(leadersKilled).isPositive();
  }
}
