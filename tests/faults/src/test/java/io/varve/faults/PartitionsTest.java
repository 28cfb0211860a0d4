package io.varve.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.StatusRuntimeException;
import io.varve.faults.History.Operation;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.RecordedEvent;
import io.varve.testing.Eventually;
import io.varve.testing.processes.Attempt;
import io.varve.testing.processes.Clusters;
import io.varve.testing.processes.Machines;
import io.varve.testing.processes.NodeBug;
import io.varve.testing.processes.NodeConnection;
import io.varve.testing.processes.NodeProcess;
import io.varve.testing.processes.NodeYaml;
import io.varve.testing.processes.ProcessCluster;
import io.varve.testing.processes.ProcessCluster.Leader;
import io.varve.testing.processes.ProcessCluster.Options;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Partitions the network between nodes in several ways, under load. Clients can always reach every
 * node, including a deposed leader that has not yet stepped down.
 */
@Tag("faults")
@ResourceLock(Machines.LOCK)
class PartitionsTest {
  private static final Duration LIMIT = TestScale.TIMEOUT;
  private static final int ROUNDS = TestScale.of(1, 5);

  /**
   * An isolated leader steps down after the maximum election timeout, and a successor can be
   * elected after the minimum. A wide range prolongs the period with two leaders.
   */
  private static final Options OPTIONS =
      Options.plain().with(NodeYaml.SMALL_SNAPSHOTS).with("electionTimeoutMax: 4s").onMachines();

  private static final int WRITERS = 8;
  private static final int MAX_PAYLOAD_BYTES = 4_000;

  /** Several election timeouts. */
  private static final Duration FULL_PARTITION_DURATION = Duration.ofSeconds(5);

  private static final int FLAPS = 10;
  private static final int MAX_PAUSE_MILLIS = 400;

  /** Far more partitions than it usually takes to detect the seeded stale reads. */
  private static final int MAX_DETECTION_ATTEMPTS = 10;

  /** The kinds of partition. */
  private enum Cut {
    LEADER_ALONE,
    /** Only the leader's outgoing packets are dropped. */
    LEADER_UNHEARD,
    /** Only the leader's incoming packets are dropped. */
    LEADER_DEAF,
    /** The leader and one follower do not reach each other; the third node reaches both. */
    ONE_PAIR,
    FOLLOWER_ALONE,
    EVERYBODY_ALONE,
    /** The leader is isolated repeatedly, for a few hundred milliseconds. */
    FLAPPING,
    /** The leader's process is stopped until it has a successor. */
    LEADER_PAUSED;

    /** Whether packets from one machine to another are lost. */
    boolean loses(int from, int to, int leader, int follower) {
      return switch (this) {
        case LEADER_ALONE, FLAPPING -> from == leader || to == leader;
        case LEADER_UNHEARD -> from == leader;
        case LEADER_DEAF -> to == leader;
        case ONE_PAIR -> Set.of(from, to).equals(Set.of(leader, follower));
        case FOLLOWER_ALONE -> from == follower || to == follower;
        case EVERYBODY_ALONE -> true;
        case LEADER_PAUSED -> false;
      };
    }
  }

  /**
   * A directed link between two machines.
   *
   * @param from the sender's number
   * @param to the receiver's number
   */
  private record Way(int from, int to) {}

  @RegisterExtension private final Clusters clusters = new Clusters();

  private final History history = new History();
  private final SplittableRandom random = new SplittableRandom(TestScale.seed("partitions"));

  @Tag("sample")
  @Test
  void unreachableLeaderCausesNoLostAppendsOrStaleReads() throws Exception {
    ProcessCluster cluster = clusters.create(OPTIONS).start();
    partitionUnderLoad(cluster, List.of(Cut.LEADER_ALONE, Cut.ONE_PAIR, Cut.LEADER_PAUSED));
    FinalChecks.assertNothingLost(cluster, history);
  }

  @Test
  void partitionsCauseNoLostAppendsOrStaleReads() throws Exception {
    ProcessCluster cluster = clusters.create(OPTIONS).start();
    List<Cut> cuts = new ArrayList<>();
    for (int round = 1; round <= ROUNDS; round++) {
      cuts.addAll(List.of(Cut.values()));
    }
    Map<Cut, Long> newTerms = partitionUnderLoad(cluster, cuts);
    long head = FinalChecks.assertNothingLost(cluster, history);
    System.out.printf(
        "%d acknowledged appends, %d reads, head %d, new terms %s%n",
        history.acknowledged(), history.reads().size(), head, newTerms);
  }

  @ParameterizedTest
  @EnumSource(names = {"LEADS_WITHOUT_ASKING", "OVERLOOKS_APPENDS"})
  void detectsStaleReads(NodeBug bug) throws Exception {
    ProcessCluster cluster = clusters.create(OPTIONS.with(bug)).start();
    List<String> findings = List.of();
    // Repeat, because a read must happen to fall between the new leader's first append and the old
    // leader's step-down.
    for (int cuts = 0; findings.isEmpty() && cuts < MAX_DETECTION_ATTEMPTS; cuts++) {
      partitionUnderLoad(cluster, List.of(Cut.LEADER_ALONE));
      cluster.awaitEqualHeads();
      findings = HistoryChecker.check(history, cluster.connection(cluster.node(1)).log(LIMIT));
    }
    assertThat(findings).isNotEmpty().allMatch(finding -> finding.startsWith("stale read"));
  }

  /** Creates and heals each partition in turn, and returns the number of new terms by kind. */
  private Map<Cut, Long> partitionUnderLoad(ProcessCluster cluster, List<Cut> cuts)
      throws Exception {
    Map<Cut, Long> newTerms = new EnumMap<>(Cut.class);
    try (Caller caller = Caller.of(cluster, history);
        Load load = new Load(caller, WRITERS, MAX_PAYLOAD_BYTES, random.split());
        FixedRateLoad fixedRate = new FixedRateLoad(cluster, history);
        OneNodeClients clients = new OneNodeClients(cluster)) {
      for (Cut cut : cuts) {
        Leader leader = cluster.awaitLeader(LIMIT);
        partitionAndHeal(cut, cluster, leader, load);
        load.awaitMore(100, LIMIT);
        cluster.awaitReady();
        newTerms.merge(cut, cluster.awaitLeader(LIMIT).term() - leader.term(), Long::sum);
      }
      load.stop();
      clients.stop();
      fixedRate.assertRecoversOnceHealthy(cluster);
      fixedRate.stop();
      // A forwarded append can outlast its deadline by seconds in TCP's retransmission queue, and
      // would then commit after the log has been checked.
      for (Operation operation : history.operations()) {
        if (operation.everUnknown() && !operation.acknowledged()) {
          assertThat(caller.settle(operation, LIMIT)).isInstanceOf(Attempt.Committed.class);
        }
      }
    }
    return newTerms;
  }

  private void partitionAndHeal(Cut cut, ProcessCluster cluster, Leader leader, Load load) {
    Machines machines = cluster.machines();
    int leading = cluster.number(leader.node());
    int follower = (leading + random.nextInt(2)) % 3 + 1;
    List<Way> lost = new ArrayList<>();
    List<Way> open = new ArrayList<>();
    for (int from = 1; from <= 3; from++) {
      for (int to = 1; to <= 3; to++) {
        if (from != to) {
          (cut.loses(from, to, leading, follower) ? lost : open).add(new Way(from, to));
        }
      }
    }
    if (cut == Cut.FLAPPING) {
      flap(machines, lost);
      return;
    }
    if (cut == Cut.LEADER_PAUSED) {
      leader.node().pause();
      assertThat(cluster.awaitLeaderAfter(leader, LIMIT).node()).isNotEqualTo(leader.node());
      load.awaitMore(100, LIMIT);
      leader.node().resume();
      return;
    }
    lost.forEach(way -> machines.cut(way.from(), way.to()));
    long began = System.nanoTime();
    assertThat(lost).noneMatch(way -> machines.reaches(way.from(), way.to()));
    open.forEach(way -> awaitOpen(machines, way));
    assertThat(cluster.nodes())
        .as("clients reach every node")
        .allMatch(node -> cluster.describe(node).isPresent());
    switch (cut) {
      case LEADER_ALONE, LEADER_UNHEARD -> {
        assertThat(cluster.awaitLeaderAfter(leader, LIMIT).node()).isNotEqualTo(leader.node());
        load.awaitMore(100, LIMIT);
      }
      case EVERYBODY_ALONE -> assertNothingAnswered(began);
      default -> load.awaitMore(100, LIMIT); // A majority still reaches its leader, or another one.
    }
    machines.heal();
  }

  private static void awaitOpen(Machines machines, Way way) {
    Eventually.holds(way + " to be open", LIMIT, () -> machines.reaches(way.from(), way.to()));
  }

  private void flap(Machines machines, List<Way> ways) {
    for (int flap = 1; flap <= FLAPS; flap++) {
      ways.forEach(way -> machines.cut(way.from(), way.to()));
      Way one = ways.get(random.nextInt(ways.size()));
      assertThat(machines.reaches(one.from(), one.to())).as("%s is open", one).isFalse();
      pause();
      machines.heal();
      awaitOpen(machines, one);
      pause();
    }
  }

  private void pause() {
    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(random.nextInt(MAX_PAUSE_MILLIS)));
  }

  /** Without a majority no node acknowledges an append, nor answers a linearizable read. */
  private void assertNothingAnswered(long sinceNanos) {
    LockSupport.parkNanos(FULL_PARTITION_DURATION.toNanos());
    // Appends sent before the partition may already have been committed.
    assertThat(history.operations())
        .filteredOn(append -> append.invokedNanos() >= sinceNanos)
        .as("appends while everybody was alone")
        .isNotEmpty()
        .noneMatch(Operation::acknowledged);
    assertThat(history.reads())
        .filteredOn(read -> read.sentNanos() >= sinceNanos)
        .as("reads that were answered while everybody was alone")
        .isEmpty();
  }

  /**
   * A writer and a reader pinned to each node. Their timeouts are short, so that calls reach both
   * the old and the new leader during a failover.
   */
  private final class OneNodeClients implements AutoCloseable {
    private static final Duration CALL_LIMIT = Duration.ofMillis(300);
    private static final Duration RETRY_BACKOFF = Duration.ofMillis(20);

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<Future<?>> running = new ArrayList<>();
    private volatile boolean stopped;

    private OneNodeClients(ProcessCluster cluster) {
      for (NodeProcess node : cluster.nodes()) {
        NodeConnection connection = cluster.connection(node);
        running.add(threads.submit(() -> append(connection, node.id())));
        running.add(threads.submit(() -> read(connection, cluster.nodes())));
      }
    }

    private void append(NodeConnection node, String source) {
      while (!stopped) {
        Operation operation =
            history.begin(Caller.append(UUID.randomUUID().toString(), source, 0, 0));
        long sent = System.nanoTime();
        Attempt attempt = operation.answered(sent, node.append(operation.append(), CALL_LIMIT));
        if (!(attempt instanceof Attempt.Committed)) {
          LockSupport.parkNanos(RETRY_BACKOFF.toNanos());
        }
      }
    }

    /** Takes turns between version reads and loads, which the history cache serves. */
    private void read(NodeConnection node, List<NodeProcess> sources) {
      Map<String, Long> loaded = new HashMap<>();
      for (int i = 0; !stopped; i++) {
        String source = sources.get(i / 2 % sources.size()).id();
        long sent = System.nanoTime();
        try {
          long version =
              i % 2 == 0
                  ? node.source(source, CALL_LIMIT).getVersion()
                  : loaded.compute(
                      source, (name, known) -> load(node, name, known == null ? 1 : known));
          history.read(source, version, sent);
        } catch (StatusRuntimeException e) {
          node.reconnectSoon();
          LockSupport.parkNanos(RETRY_BACKOFF.toNanos());
        }
      }
    }

    /** Reads from a version that the source has had, and returns the newest. */
    private static long load(NodeConnection node, String source, long from) {
      ReadRequest request = ReadRequest.newBuilder().setSource(source).setFromVersion(from).build();
      return node.read(request, CALL_LIMIT).stream()
          .mapToLong(RecordedEvent::getVersion)
          .max()
          .orElse(0);
    }

    private void stop() throws Exception {
      stopped = true;
      for (Future<?> future : running) {
        future.get(LIMIT.toMillis(), TimeUnit.MILLISECONDS);
      }
    }

    @Override
    public void close() {
      stopped = true;
      threads.shutdownNow();
    }
  }
}
