package io.varve.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.Timestamp;
import io.varve.client.ClusterDescription;
import io.varve.client.VarveClient;
import io.varve.faults.ProcessCluster.Options;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.ErrorCode;
import io.varve.proto.v1.ReadRequest;
import io.varve.testing.Eventually;
import io.varve.testkit.FreePorts;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Nodes are replaced one by one by those of a newer release, and back, while clients write: nothing
 * is lost, and all nodes decide alike. Long runs start with each released version, or with those
 * that {@code varve.faults.releases} names; short ones with this version, which then knows no more
 * than the first release.
 */
@Tag("faults")
class RollingUpgradeTest {
  private static final Duration LIMIT = Duration.ofMinutes(5);
  private static final Duration PROBE = Duration.ofSeconds(3);
  private static final Duration STOP_LIMIT = Duration.ofSeconds(20);

  private static final Options OPTIONS = Options.plain().with(NodeYaml.SLOW_ELECTIONS);

  /** An event recorded long ago, which only a log of format level 2 takes as that. */
  private static final Timestamp LONG_AGO =
      Timestamp.newBuilder().setSeconds(1_000_000_000).build();

  @RegisterExtension private final Clusters clusters = new Clusters();

  private final History history = new History();
  private final SplittableRandom random = new SplittableRandom(Effort.seed("rolling upgrade"));

  /** The commits of the releases to begin with; empty = this version acts as the first one. */
  static List<String> released() {
    String commits =
        System.getProperty("varve.faults.releases", Effort.isLong() ? "db38e40,448fb45" : "");
    return List.of(commits.split(",", -1));
  }

  private static Release release(String commit) {
    return commit.isEmpty()
        ? Release.with(NodeBug.KNOWS_ONLY_THE_FIRST_FORMAT)
        : Release.of(commit);
  }

  @Tag("heavy")
  @ParameterizedTest
  @MethodSource("released")
  void nodesAreReplacedUnderLoadAndBackUntilTheActivation(String commit) throws Exception {
    Release old = release(commit);
    ProcessCluster cluster = clusters.create(Options.plain());
    cluster.nodes().forEach(old::install);
    cluster.start();
    try (Caller caller = cluster.caller(history);
        Load load = new Load(caller, 2, 500, random.split());
        LocalFirstLoad http = new LocalFirstLoad(cluster, 2, random.split());
        CallersProcess older = CallersProcess.of(old, cluster);
        VarveClient client = VarveClient.builder().target(cluster.target()).build();
        SteadyCallers newer = new SteadyCallers(client)) {
      replace(cluster, load, cluster.nodes(), Release.THIS);
      if (Effort.isLong()) {
        replace(cluster, load, cluster.nodes(), old);
        replace(cluster, load, cluster.nodes(), Release.THIS);
      }
      activate(cluster);
      load.awaitMore(50, LIMIT);
      if (!commit.isEmpty()) {
        refuses(cluster, cluster.node(2), old);
      }
      load.stop();
      older.assertUndisturbed();
      newer.assertUndisturbed();
      http.finish();
    }
    Aftermath.assertNothingLost(cluster, history);
  }

  private void replace(
      ProcessCluster cluster, Load load, List<NodeProcess> nodes, Release release) {
    for (NodeProcess node : nodes) {
      load.awaitMore(100, LIMIT);
      node.stop(STOP_LIMIT);
      release.install(node);
      load.awaitMore(20, LIMIT);
      node.start();
      Eventually.holds(
          node + " to be ready", LIMIT, () -> AdminPort.ready(node, PROBE), cluster::summary);
      cluster.awaitReady();
      offerTimes(cluster);
      System.out.printf("%s runs %s; %s%n", node, release, cluster.summary());
    }
  }

  /** What a mixed cluster cannot decide alike must get past no node that knows it. */
  private void offerTimes(ProcessCluster cluster) {
    for (NodeProcess node : cluster.nodes()) {
      Append append =
          Caller.append("times-" + node + "-" + random.nextLong(), "times", 0, 10).toBuilder()
              .setRecorded(LONG_AGO)
              .build();
      Attempt attempt =
          history
              .begin(append)
              .answered(System.nanoTime(), cluster.connection(node).append(append, LIMIT));
      if (attempt instanceof Attempt.NotAppended refused) {
        assertThat(refused.code()).isEqualTo(ErrorCode.ERROR_CODE_FAILED_PRECONDITION);
      }
    }
  }

  private static void activate(ProcessCluster cluster) {
    try (VarveClient client = DeviceLoad.client(cluster)) {
      assertThat(client.describe().formatLevel()).isEqualTo(1);
      assertThat(client.describe().activationWaitsFor()).isEmpty();
      assertThat(client.admin().activate()).isEqualTo(3);
      Eventually.holds(
          "the description to show it", LIMIT, () -> client.describe().formatLevel() == 3);
    }
  }

  private static void refuses(ProcessCluster cluster, NodeProcess node, Release old) {
    node.stop(STOP_LIMIT);
    old.install(node);
    node.start();
    Eventually.holds(
        "the old release to give up", LIMIT, () -> !node.alive(), () -> node.logTail(40));
    assertThat(node.logSinceStart())
        .anyMatch(line -> line.contains("the store has format 3; this version of Varve reads 1"));
    Release.THIS.install(node);
    node.start();
    cluster.awaitReady();
  }

  @ParameterizedTest
  @MethodSource("released")
  void olderNodesKeepWhatNewerOnesWriteOfTheMembers(String commit) throws Exception {
    ProcessCluster cluster = clusters.create(OPTIONS);
    release(commit).install(cluster.node(3));
    cluster.start();
    hasNewerNodeLead(cluster);
    try (VarveClient client = DeviceLoad.client(cluster)) {
      client
          .admin()
          .addListener("n4", "127.0.0.1:" + FreePorts.next(), "127.0.0.1:" + FreePorts.next());
      client.admin().removeMember("n4");
      assertThat(client.describe())
          .extracting(ClusterDescription::removedMembers)
          .isEqualTo(List.of("n4"));
    }
    long head = cluster.awaitEqualHeads();
    assertThat(cluster.connection(cluster.node(3)).read(ReadRequest.getDefaultInstance(), LIMIT))
        .isNotEmpty()
        .allMatch(event -> event.getSource().equals("_varve/members"));
    cluster.nodes().forEach(NodeProcess::terminate);
    DiskAudit.assertEqualChains(cluster, head);
  }

  private static void hasNewerNodeLead(ProcessCluster cluster) {
    if (cluster.awaitLeader(LIMIT).node() == cluster.node(3)) {
      cluster.node(3).stop(STOP_LIMIT);
      cluster.awaitLeader(LIMIT);
      cluster.node(3).start();
      cluster.awaitReady();
    }
  }

  @Test
  void aFieldThatIsWrittenWithoutActivationIsConvictedByUnequalChains() throws Exception {
    ProcessCluster cluster = clusters.create(OPTIONS);
    Release hasty = Release.with(NodeBug.TAKES_TIMES_WITHOUT_ACTIVATION);
    hasty.install(cluster.node(1));
    hasty.install(cluster.node(2));
    release(released().get(0)).install(cluster.node(3));
    cluster.start();
    hasNewerNodeLead(cluster);
    offerTimes(cluster);
    long head = cluster.awaitEqualHeads();
    assertThat(head).isPositive();
    cluster.nodes().forEach(NodeProcess::terminate);
    assertThatThrownBy(() -> DiskAudit.assertEqualChains(cluster, head))
        .hasMessageContaining("the chains recomputed from each disk");
  }
}
