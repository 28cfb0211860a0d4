package io.varve.faults;

import static io.varve.testing.processes.FaultyDisk.Operation.READ;
import static io.varve.testing.processes.FaultyDisk.Operation.SYNC;
import static io.varve.testing.processes.FaultyDisk.Operation.WRITE;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.faults.LivenessChecker.Bound;
import io.varve.faults.LivenessChecker.Call;
import io.varve.testing.Eventually;
import io.varve.testing.processes.AdminPort;
import io.varve.testing.processes.Clusters;
import io.varve.testing.processes.FaultyDisk;
import io.varve.testing.processes.FaultyDisk.Fault;
import io.varve.testing.processes.FaultyDisk.Metadata;
import io.varve.testing.processes.FaultyNetwork;
import io.varve.testing.processes.Machines;
import io.varve.testing.processes.NodeProcess;
import io.varve.testing.processes.ProcessCluster;
import io.varve.testing.processes.ProcessCluster.Leader;
import io.varve.testing.processes.ProcessCluster.Options;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Disks and links become slow, hang or lose packets under a fixed-rate load. All cases share one
 * cluster and one client, which must also recover after each fault ends. The whole history is then
 * checked for safety.
 */
@Tag("faults")
@ResourceLock(Machines.LOCK)
@TestInstance(Lifecycle.PER_CLASS)
@TestMethodOrder(OrderAnnotation.class)
class PartialFailuresTest {
  private static final Duration LIMIT = TestScale.TIMEOUT;
  private static final Duration PROBE = Duration.ofSeconds(3);

  /** A new leader that keeps pace this long no longer delays its own handover. */
  private static final Duration BACKOFF_RESET = Duration.ofSeconds(16);

  /** For cases that identify connections by their traffic so far, which faults distort. */
  private static final int FIRST = Order.DEFAULT - 1;

  /** For faults of all nodes, after which leadership transfers may be backing off. */
  private static final int LAST = Order.DEFAULT + 1;

  /** Small memtables make a hung store stall within seconds. */
  private static final Options OPTIONS =
      Options.untuned(Options.plain().jvmArgs().toArray(String[]::new))
          .with("blockCacheBytes: 8MiB\nwriteBufferBytes: 1MiB")
          .onFaultyDisks(Metadata.IN_ORDER)
          .onMachines();

  @RegisterExtension private static final Clusters CLUSTERS = Clusters.perClass();

  private final History history = new History();
  private final List<Runnable> undo = new ArrayList<>();
  private final List<Fault> diskFaults = new ArrayList<>();
  private ProcessCluster cluster;
  private FixedRateLoad load;
  private Leader leader;

  /** The follower with the highest id, which wins a tie in an early election. */
  private NodeProcess follower;

  @BeforeAll
  void start() {
    cluster = CLUSTERS.create(OPTIONS);
    cluster.start();
    load = new FixedRateLoad(cluster, history);
    load.assertRecovers("startup", Bound.AFTER_OUTAGE);
  }

  @BeforeEach
  void findRoles() {
    if (leader != null && cluster.awaitLeader(LIMIT).term() > leader.term()) {
      load.assertRecovers("a leader change", Bound.AFTER_OUTAGE.withWindow(BACKOFF_RESET));
    }
    leader = cluster.awaitLeader(LIMIT);
    follower = cluster.others(leader.node()).get(1);
  }

  @AfterEach
  void clientRecoversWhenTheFaultEnds() {
    List<Long> affected = diskFaults.stream().map(Fault::count).toList();
    diskFaults.forEach(Fault::end);
    diskFaults.clear();
    undo.forEach(Runnable::run);
    undo.clear();
    load.assertRecoversOnceHealthy(cluster);
    assertThat(affected).as("operations that each disk fault affected").doesNotContain(0L);
  }

  @AfterAll
  void nothingIsLost() throws Exception {
    try {
      load.stop();
    } finally {
      load.close();
    }
    FinalChecks.assertNothingLost(cluster, history);
  }

  @Test
  void appendsRecoverFromSlowFsyncsOnLeader() {
    slowFsyncs(leader.node(), 500);

    load.assertRecovers("500 ms fsyncs on the leader", Bound.ONE_SLOW_NODE);
  }

  @Test
  void appendsRecoverFromVerySlowFsyncsOnLeader() {
    slowFsyncs(leader.node(), 3_000);

    load.assertRecovers("3 s fsyncs on the leader", Bound.ONE_SLOW_NODE);
  }

  @Test
  void appendsRecoverFromHungStoreOnLeader() {
    diskFaults.add(cluster.disk(leader.node()).hang(".sst", WRITE, SYNC));
    undo.add(load.usePayloadsOf(10_000));
    Eventually.holds(
        "the store to stall",
        () -> isAppendStuck() || cluster.awaitLeader(LIMIT).term() > leader.term());

    load.assertRecovers("a hung store on the leader", Bound.ONE_SLOW_NODE);
  }

  /** Appends need no table reads, but the consumer groups that the leader serves do. */
  @Test
  void leaderWithHungTableReadsIsReplacedAndReportsUnready() {
    Fault reads = cluster.disk(leader.node()).hang(".sst", READ);
    diskFaults.add(reads);
    Runnable smallPayloads = load.usePayloadsOf(10_000);
    Eventually.holds("a table to be read", () -> reads.count() > 0);
    smallPayloads.run();

    cluster.awaitLeaderAfter(leader, Bound.ONE_SLOW_NODE.within());
    Eventually.holds(
        "the node to report its disk",
        () ->
            String.valueOf(AdminPort.notReady(leader.node(), PROBE))
                .contains("a read of the store"));
  }

  @Test
  void appendsRecoverFromLatencyOnLeaderLinks() {
    network(leader.node()).delay(Duration.ofMillis(300));
    Eventually.holds("appends to slow down", this::isAppendStuck);

    load.assertRecovers("latency on the leader's links", Bound.ONE_SLOW_NODE);
  }

  @Test
  void appendsRecoverFromPacketLossOnLeaderLinks() {
    FaultyNetwork network = network(leader.node());
    network.lose(0.3);

    // Loss is random, so a short window could pass by chance.
    load.assertRecovers(
        "packet loss on the leader's links",
        Bound.ONE_SLOW_NODE.withWindow(Duration.ofSeconds(20)));
    assertThat(network.affectedPackets()).isPositive();
  }

  @Test
  void repeatedlyPausedLeaderIsReplaced() {
    NodeProcess paused = leader.node();
    ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    var unusedPauses = timer.scheduleAtFixedRate(paused::pause, 0, 1_000, MILLISECONDS);
    var unusedResumes = timer.scheduleAtFixedRate(paused::resume, 700, 1_000, MILLISECONDS);
    undo.add(() -> {
      timer.shutdown();
      Eventually.holds(timer::isTerminated);
      paused.resume();
    });

    load.assertRecovers("pauses of the leader", Bound.ONE_SLOW_NODE);
    assertThat(cluster.awaitLeader(LIMIT).node()).isNotEqualTo(paused);
  }

  @Test
  void appendsRecoverFromBlockedClientPortOnLeader() {
    network(leader.node()).blockPort(leader.node().clientPort());

    load.assertRecovers("a blocked client port on the leader", Bound.ONE_SLOW_NODE);
  }

  @Test
  void slowFollowerAffectsNeitherLatencyNorLeadership() {
    slowFsyncs(follower, 3_000);

    load.assertRecovers(
        "3 s fsyncs on a follower",
        new Bound(Duration.ofSeconds(2), Duration.ofSeconds(20), Bound.ONE_SLOW_NODE.latency()));
    assertThat(cluster.awaitLeader(LIMIT)).isEqualTo(leader);
  }

  @Test
  void highLatencyFollowerIsNotElected() {
    network(follower).delay(Duration.ofMillis(40));
    // A node's distance is its shortest round trip of the last ten seconds.
    load.assertRecovers("a far follower", Bound.AFTER_OUTAGE.withWindow(Duration.ofSeconds(12)));
    undo.add(load.suspend());
    cluster.awaitEqualHeads();

    leader.node().kill();
    undo.add(this::startKilledNodes);

    assertThat(cluster.awaitLeaderAfter(leader, LIMIT).node()).isNotEqualTo(follower);
  }

  @Test
  void replayingFollowerIsNotElectedAfterLeaderKill() {
    follower.kill();
    undo.add(this::startKilledNodes);
    long killedAt = metric(leader.node(), "varve_raft_last_index").orElseThrow();
    Eventually.holds(
        () -> metric(leader.node(), "varve_raft_last_index").orElse(0L) > killedAt + 200);
    // This file is written for each applied entry, so the replay takes about a minute.
    diskFaults.add(cluster.disk(follower).delay(250, "raft-committed", WRITE));
    follower.start();
    // Without new entries, both followers get the same Raft log.
    Runnable resume = load.suspend();
    undo.add(resume);
    Eventually.holds(
        follower + " to have the whole Raft log",
        () ->
            metric(follower, "varve_raft_last_index")
                .equals(metric(leader.node(), "varve_raft_last_index")));
    Eventually.holds(
        follower + " to learn the commit index",
        () -> metric(follower, "varve_raft_apply_lag_entries").orElseThrow() > 120);

    leader.node().kill();
    resume.run();

    // The majority now includes the slow follower, so latency stays high.
    load.assertRecovers("a leader kill during a replay", Bound.AFTER_OUTAGE);
    assertThat(follower.logSinceStart()).noneMatch(line -> line.contains("CANDIDATE to LEADER"));
  }

  /** Ratis has two connections to each follower: one for entries, and one for heartbeats. */
  @Order(FIRST)
  @ParameterizedTest(name = "carries entries: {0}")
  @ValueSource(booleans = {true, false})
  void blackholedFollowerConnectionRecoversWithoutElection(boolean carriesEntries) {
    FaultyNetwork network = network(leader.node());
    List<Integer> ports = network.connectionsTo(follower);
    assertThat(ports).hasSize(2);
    if (!carriesEntries) {
      // Entries would hide the missing heartbeats.
      undo.add(load.suspend());
    }

    network.dropConnection(ports.get(carriesEntries ? 1 : 0));
    Eventually.holds("a packet to be dropped", () -> network.affectedPackets() > 0);

    assertFollowerIsBackInContact();
    assertThat(cluster.awaitLeader(LIMIT)).isEqualTo(leader);
  }

  @ParameterizedTest(name = "hangs: {0}")
  @ValueSource(booleans = {true, false})
  void readersLeaveAFollowerWithASlowDisk(boolean hangs) {
    Bound bound = Bound.ONE_SLOW_NODE.withLatency(Duration.ofSeconds(1));
    String address = cluster.machines().address(cluster.number(follower));
    try (LocalReaders readers = new LocalReaders(load, address + ":" + follower.clientPort())) {
      long started = System.nanoTime();
      LivenessChecker.assertRecovers("reads", readers::readsSince, started, Bound.AFTER_OUTAGE);
      assertThat(metric(follower, "varve_streams_open{kind=\"subscription\"}")).contains(1L);

      FaultyDisk disk = cluster.disk(follower);
      diskFaults.add(hangs ? disk.hang("", WRITE, SYNC) : disk.delay(600, "", SYNC));
      long began = System.nanoTime();

      LivenessChecker.assertRecovers("the subscriber", readers::deliveriesSince, began, bound);
      LivenessChecker.assertRecovers("the local reader", readers::readsSince, began, bound);
      assertThat(readers.readsSince(began).subList(0, 100))
          .as("reads were served by the slow node")
          .anyMatch(call -> !call.succeededWithin(Bound.ONE_SLOW_NODE.latency()));
    }
  }

  /** Slow fsyncs make the round trip longer than what is left of the oldest retries' timeouts. */
  @Order(LAST)
  @Test
  void appendsRecoverFromPauseLongerThanCallTimeout() {
    cluster.nodes().forEach(node -> slowFsyncs(node, 250));
    load.assertRecovers("250 ms fsyncs everywhere", Bound.AFTER_OUTAGE);

    cluster.nodes().forEach(NodeProcess::pause);
    try {
      Eventually.throughout(
          "the nodes to be paused",
          Duration.ofSeconds(12),
          () -> cluster.nodes().stream().allMatch(node -> node.state().equals(Optional.of('T'))),
          cluster::summary);
    } finally {
      cluster.nodes().forEach(NodeProcess::resume);
    }

    load.assertRecoversOnceHealthy(cluster);
  }

  @Order(LAST)
  @Test
  void equallySlowDisksChangeTheLeaderAtMostOnce() {
    cluster.nodes().forEach(node -> slowFsyncs(node, 500));

    load.assertRecovers(
        "500 ms fsyncs everywhere",
        new Bound(Duration.ofSeconds(15), Duration.ofSeconds(30), Duration.ofSeconds(5)));
    assertThat(cluster.awaitLeader(LIMIT).term()).isLessThanOrEqualTo(leader.term() + 1);
  }

  @Order(LAST + 1)
  @Test
  void failoverSucceedsWhenAllDisksAreSlow() {
    cluster.nodes().forEach(node -> slowFsyncs(node, 900));
    Eventually.holds(() -> diskFaults.stream().allMatch(fault -> fault.count() > 0));

    leader.node().kill();
    undo.add(this::startKilledNodes);

    load.assertRecovers(
        "a leader kill with 900 ms fsyncs",
        new Bound(Duration.ofSeconds(45), Duration.ofSeconds(5), Duration.ofSeconds(8)));
  }

  private void slowFsyncs(NodeProcess node, int millis) {
    diskFaults.add(cluster.disk(node).delay(millis, "", SYNC));
  }

  private FaultyNetwork network(NodeProcess node) {
    FaultyNetwork network = cluster.network(node);
    undo.add(network::close);
    return network;
  }

  private void startKilledNodes() {
    cluster.nodes().stream().filter(node -> !node.alive()).forEach(NodeProcess::start);
  }

  /** Whether the append of half a second ago is still unacknowledged. */
  private boolean isAppendStuck() {
    List<Call> recent = load.callsSince(System.nanoTime() - Duration.ofMillis(500).toNanos());
    return !recent.isEmpty() && recent.get(0).succeededNanos().isEmpty();
  }

  private void assertFollowerIsBackInContact() {
    Bound bound = Bound.ONE_SLOW_NODE;
    long began = System.nanoTime();
    AtomicLong lastMissed = new AtomicLong(began);
    Eventually.holds(
        follower + " to be in contact with the leader for " + bound.window(),
        bound.within().plus(bound.window()),
        () -> {
          if (!followerIsInContact()) {
            lastMissed.set(System.nanoTime());
          }
          return System.nanoTime() - lastMissed.get() > bound.window().toNanos();
        },
        () -> AdminPort.notReady(follower, PROBE) + " " + cluster.describe(leader.node()));
    System.out.printf(
        "%s was back in contact after %d ms%n",
        follower, Duration.ofNanos(lastMissed.get() - began).toMillis());
  }

  private boolean followerIsInContact() {
    long committed = metric(leader.node(), "varve_raft_commit_index").orElseThrow();
    return AdminPort.ready(follower, PROBE)
        && cluster
            .describe(leader.node())
            .flatMap(view -> ProcessCluster.member(view, follower.id()))
            .filter(member -> member.getReachable() && member.getLink().getSilentMillis() < 1_500)
            .filter(member -> member.getAppliedIndex() > committed - 50)
            .isPresent();
  }

  private static Optional<Long> metric(NodeProcess node, String name) {
    return AdminPort.metrics(node, PROBE).map(samples -> samples.get(name)).map(Double::longValue);
  }
}
