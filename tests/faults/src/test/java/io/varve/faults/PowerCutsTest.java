package io.varve.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.processes.Clusters;
import io.varve.testing.processes.FaultyDisk.Metadata;
import io.varve.testing.processes.FaultyDisk.Undone;
import io.varve.testing.processes.NodeProcess;
import io.varve.testing.processes.NodeYaml;
import io.varve.testing.processes.ProcessCluster;
import io.varve.testing.processes.ProcessCluster.Options;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Repeatedly cuts the power of one, two or all three nodes under load, which loses unsynced writes.
 * Every node must recover without intervention, and no acknowledged append may be lost.
 */
@Tag("faults")
@Tag("sample")
class PowerCutsTest {
  private static final Duration LIMIT = TestScale.TIMEOUT;
  private static final int CUTS = TestScale.of(3, 100);
  private static final int WRITERS = 16;
  private static final int MAX_PAYLOAD_BYTES = 4_000;

  private static final long SEED = TestScale.seed("power cuts");

  @RegisterExtension private final Clusters clusters = new Clusters();

  /** Short runs use one kind of disk, chosen by the seed. */
  static Stream<Metadata> disks() {
    List<Metadata> all = new ArrayList<>(List.of(Metadata.values()));
    Collections.shuffle(all, new Random(SEED));
    return all.stream().limit(TestScale.of(1, all.size()));
  }

  @ParameterizedTest
  @MethodSource("disks")
  void nodesRecoverFromPowerCutsWithoutLosingAcknowledgedAppends(Metadata metadata)
      throws Exception {
    SplittableRandom random = new SplittableRandom(SEED);
    ProcessCluster cluster =
        clusters
            .create(Options.plain().with(NodeYaml.SMALL_SNAPSHOTS).onFaultyDisks(metadata))
            .start();
    History history = new History();
    Undone undone = Undone.NOTHING;
    int[] cutsOf = new int[4];
    try (Caller caller = Caller.of(cluster, history);
        Load load = new Load(caller, WRITERS, MAX_PAYLOAD_BYTES, random.split());
        FixedRateLoad fixedRate = new FixedRateLoad(cluster, history)) {
      for (int cut = 1; cut <= CUTS; cut++) {
        load.awaitMore(1 + random.nextInt(300), LIMIT);
        List<NodeProcess> victims = new ArrayList<>(cluster.nodes());
        Collections.shuffle(victims, new Random(random.nextLong()));
        int count = 1 + cut % 3;
        undone = undone.plus(cluster.cutPower(victims.subList(0, count), random));
        cutsOf[count]++;
        victims.subList(0, count).forEach(NodeProcess::start);
      }
      load.awaitMore(100, LIMIT);
      load.stop();
      fixedRate.assertRecoversOnceHealthy(cluster);
      fixedRate.stop();
    }
    long head = FinalChecks.assertNothingLost(cluster, history);
    System.out.printf(
        "power cuts of one node %d, of two %d, of all %d: %s; %d acknowledged appends, head %d%n",
        cutsOf[1], cutsOf[2], cutsOf[3], undone, history.acknowledged(), head);
    assertThat(undone.sectorsUndone()).as("sectors that had not reached the disks").isPositive();
    if (TestScale.isLong()) { // Files are created or renamed too rarely for a short run.
      assertThat(undone.namesUndone()).as("names that had not reached the disks").isPositive();
    }
  }
}
