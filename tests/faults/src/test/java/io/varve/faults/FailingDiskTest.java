package io.varve.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.faults.LivenessChecker.Bound;
import io.varve.testing.Eventually;
import io.varve.testing.processes.AdminPort;
import io.varve.testing.processes.Clusters;
import io.varve.testing.processes.FaultyDisk;
import io.varve.testing.processes.FaultyDisk.Fault;
import io.varve.testing.processes.FaultyDisk.Metadata;
import io.varve.testing.processes.FaultyDisk.Operation;
import io.varve.testing.processes.NodeProcess;
import io.varve.testing.processes.NodeYaml;
import io.varve.testing.processes.ProcessCluster;
import io.varve.testing.processes.ProcessCluster.Leader;
import io.varve.testing.processes.ProcessCluster.Options;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Injects write and sync errors into one disk at a time. The affected node goes out of service
 * while the others continue, and recovers without a restart when the fault ends.
 */
@Tag("faults")
class FailingDiskTest {
  private static final Duration LIMIT = TestScale.TIMEOUT;
  private static final Duration PROBE = Duration.ofSeconds(3);
  private static final int ROUNDS = TestScale.of(1, 10);
  private static final int WRITERS = 8;
  private static final int MAX_PAYLOAD_BYTES = 20_000;

  @RegisterExtension private final Clusters clusters = new Clusters();

  /** The operations that fail. */
  private enum Failing {
    LOG_WRITES,
    LOG_SYNCS,
    STORE,
    ALL_SYNCS,
    EVERYTHING;

    Fault on(FaultyDisk disk) {
      return switch (this) {
        case LOG_WRITES -> fails(disk, "log_inprogress", Operation.WRITE);
        case LOG_SYNCS -> fails(disk, "log_inprogress", Operation.SYNC);
        case STORE -> fails(disk, "/store/", Operation.WRITE, Operation.SYNC);
        case ALL_SYNCS -> fails(disk, "", Operation.SYNC);
        case EVERYTHING -> fails(disk, "", Operation.WRITE, Operation.SYNC, Operation.CREATE);
      };
    }

    private static Fault fails(FaultyDisk disk, String partOfPath, Operation... operations) {
      return disk.fail(FaultyDisk.EIO, partOfPath, -1, operations);
    }
  }

  @Test
  void nodeIsUnreadyDuringDiskErrorsAndRecoversWithoutRestart() throws Exception {
    SplittableRandom random = new SplittableRandom(TestScale.seed("failing disks"));
    ProcessCluster cluster =
        clusters
            .create(Options.plain().with(NodeYaml.SMALL_SNAPSHOTS).onFaultyDisks(Metadata.IN_ORDER))
            .start();
    History history = new History();
    Map<Failing, Long> errors = new EnumMap<>(Failing.class);
    int leaders = 0;
    boolean leads = false;
    try (Caller caller = Caller.of(cluster, history);
        Load load = new Load(caller, WRITERS, MAX_PAYLOAD_BYTES, random.split());
        FixedRateLoad fixedRate = new FixedRateLoad(cluster, history)) {
      for (int round = 0; round < ROUNDS; round++) {
        for (Failing failing : Failing.values()) {
          NodeProcess leader = cluster.awaitLeader(LIMIT).node();
          leads = !leads;
          leaders += leads ? 1 : 0;
          NodeProcess victim = leads ? leader : cluster.others(leader).get(random.nextInt(2));
          Fault fault = failing.on(cluster.disk(victim));
          awaitOutOfService(victim, failing);
          load.awaitMore(20, LIMIT);
          fixedRate.assertRecovers(failing + " on " + victim, Bound.AFTER_OUTAGE);
          fault.end();
          assertThat(fault.count()).as("errors of %s on %s", failing, victim).isPositive();
          errors.merge(failing, fault.count(), Long::sum);
          Eventually.holds(
              victim + " to be ready again after " + failing,
              LIMIT,
              () -> AdminPort.ready(victim, PROBE),
              () -> AdminPort.notReady(victim, PROBE) + victim.logTail(40));
        }
      }
      load.stop();
      fixedRate.stop();
    }
    assertThat(cluster.nodes())
        .as("each in its first process")
        .allMatch(node -> node.starts() == 1);
    assertThat(leaders).isPositive();
    // Discard everything that was not synced.
    NodeProcess.killTogether(cluster.nodes());
    for (NodeProcess node : cluster.nodes()) {
      cluster.disk(node).cutPowerAtItsWorst();
      node.start();
    }
    long head = FinalChecks.assertNothingLost(cluster, history);
    System.out.printf(
        "errors %s, %d of them on leaders' disks; %d acknowledged appends, head %d%n",
        errors, leaders, history.acknowledged(), head);
  }

  /** A hung disk returns no error, and no append succeeds while its node leads. */
  @Test
  void leaderWithHungDiskIsReplaced() throws Exception {
    SplittableRandom random = new SplittableRandom(TestScale.seed("hanging disk"));
    ProcessCluster cluster =
        clusters.create(Options.plain().onFaultyDisks(Metadata.IN_ORDER)).start();
    History history = new History();
    try (Caller caller = Caller.of(cluster, history);
        Load load = new Load(caller, WRITERS, MAX_PAYLOAD_BYTES, random.split());
        FixedRateLoad fixedRate = new FixedRateLoad(cluster, history)) {
      load.awaitMore(20, LIMIT);
      Leader leader = cluster.awaitLeader(LIMIT);
      Fault hanging = cluster.disk(leader.node()).hang("log_", Operation.SYNC);

      // The other writers keep latency high.
      fixedRate.assertRecovers(
          "a hung disk on the leader", Bound.ONE_SLOW_NODE.withLatency(Duration.ofSeconds(2)));

      Leader next = cluster.awaitLeaderAfter(leader, LIMIT);
      load.awaitMore(20, LIMIT);
      hanging.end();
      assertThat(hanging.count()).as("syncs that hung").isPositive();
      assertThat(next.node()).isNotEqualTo(leader.node());
      load.stop();
      fixedRate.stop();
    }
    FinalChecks.assertNothingLost(cluster, history);
  }

  private static void awaitOutOfService(NodeProcess victim, Failing failing) {
    Eventually.holds(
        victim + " to say that it stands aside for " + failing,
        LIMIT,
        () -> AdminPort.notReady(victim, PROBE).filter(why -> why.contains("aside")).isPresent(),
        () -> victim.logTail(40));
  }
}
