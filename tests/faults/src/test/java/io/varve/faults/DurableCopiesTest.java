package io.varve.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.Eventually;
import io.varve.testing.processes.Attempt;
import io.varve.testing.processes.Clusters;
import io.varve.testing.processes.FaultyDisk;
import io.varve.testing.processes.FaultyDisk.Fault;
import io.varve.testing.processes.FaultyDisk.Metadata;
import io.varve.testing.processes.FaultyDisk.Operation;
import io.varve.testing.processes.NodeBug;
import io.varve.testing.processes.NodeProcess;
import io.varve.testing.processes.NodeYaml;
import io.varve.testing.processes.ProcessCluster;
import io.varve.testing.processes.ProcessCluster.Leader;
import io.varve.testing.processes.ProcessCluster.Options;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Checks that only durable replicas count towards a quorum. With the third node down, the leader
 * replicates to a follower whose disk is faulty. Both then lose power, and the follower forms a
 * majority with the third node, which never had the events. Nodes with a seeded bug lose
 * acknowledged appends.
 */
@Tag("faults")
class DurableCopiesTest {
  private static final Duration LIMIT = TestScale.TIMEOUT;
  private static final Duration PROBE = Duration.ofSeconds(3);

  /** Long enough for the leader to reconnect and resend unacknowledged entries. */
  private static final Duration RESEND_TIMEOUT = Duration.ofSeconds(8);

  private static final int APPENDS = 20;

  /** Spans several pages, because the next sync would persist a page that is written again. */
  private static final int PAYLOAD_BYTES = 20_000;

  private static final Options OPTIONS =
      Options.plain()
          .with(NodeYaml.SLOW_ELECTIONS)
          .onFaultyDisks(Metadata.IN_ORDER)
          .withPeerProxies();

  @RegisterExtension private final Clusters clusters = new Clusters();

  private final History history = new History();
  private int troubles;

  /** The fault of the follower's disk. */
  private enum Trouble {
    /** Syncing the Raft log takes longer than the test. */
    SLOW_SYNC {
      @Override
      Fault on(FaultyDisk disk) {
        return disk.delay(60_000, "log_inprogress", Operation.SYNC);
      }
    },
    /** The disk has no free space. */
    FULL {
      @Override
      Fault on(FaultyDisk disk) {
        return disk.fail(FaultyDisk.ENOSPC, "", -1, Operation.WRITE, Operation.CREATE);
      }
    },
    /** Syncing the Raft log fails once. */
    FAILED_SYNC {
      @Override
      Fault on(FaultyDisk disk) {
        return disk.fail(FaultyDisk.EIO, "log_inprogress", 1, Operation.SYNC);
      }
    };

    abstract Fault on(FaultyDisk disk);
  }

  @Test
  void appendIsAcknowledgedOnlyWhenDurableOnQuorum() throws Exception {
    ProcessCluster cluster = clusters.create(OPTIONS).start();
    assertThat(acknowledgedDespite(Trouble.SLOW_SYNC, cluster, APPENDS)).isZero();
    assertThat(lost(cluster)).isEmpty();
    assertThat(acknowledgedDespite(Trouble.FULL, cluster, APPENDS)).isZero();
    assertThat(lost(cluster)).isEmpty();
    assertThat(acknowledgedDespite(Trouble.FAILED_SYNC, cluster, APPENDS))
        .as("once the follower had written its log anew")
        .isEqualTo(APPENDS);
    assertThat(lost(cluster)).isEmpty();
  }

  @Test
  void detectsFollowerThatAcksResentEntriesBeforeSync() throws Exception {
    ProcessCluster cluster =
        clusters.create(OPTIONS.with(NodeBug.CONFIRMS_WHAT_IS_SENT_AGAIN)).start();
    // The bug shows only if the follower already has all resent entries. Of several, the cut could
    // catch one in transit.
    acknowledgedDespite(Trouble.SLOW_SYNC, cluster, 1);
    assertThat(lost(cluster)).isNotEmpty();
  }

  @Test
  void detectsNodeThatTrustsRetriedFsync() throws Exception {
    ProcessCluster cluster = clusters.create(OPTIONS.with(NodeBug.TRUSTS_A_SECOND_SYNC)).start();
    acknowledgedDespite(Trouble.FAILED_SYNC, cluster, APPENDS);
    assertThat(lost(cluster)).isNotEmpty();
  }

  /**
   * Appends while one follower's disk is faulty and the other follower is down. Then cuts the power
   * of the two running nodes, and restarts only the followers.
   *
   * @return the number of acknowledged appends
   */
  private long acknowledgedDespite(Trouble trouble, ProcessCluster cluster, int count)
      throws Exception {
    cluster.nodes().stream().filter(node -> !node.alive()).forEach(NodeProcess::start);
    cluster.awaitReady();
    NodeProcess leader = cluster.awaitLeader(LIMIT).node();
    NodeProcess follower = cluster.others(leader).get(0);
    NodeProcess third = cluster.others(leader).get(1);
    String prefix = "trouble-" + troubles++;
    assertThat(
            Burst.exchange(history, cluster.connection(leader), prefix + "-before", 1, 40, LIMIT))
        .allMatch(Attempt.Committed.class::isInstance);
    cluster.awaitEqualHeads();
    long before = history.acknowledged();

    third.kill();
    Fault fault = trouble.on(cluster.disk(follower));
    List<History.Operation> appends =
        IntStream.range(0, count)
            .mapToObj(i -> Caller.append(prefix + "-" + i, prefix, 0, PAYLOAD_BYTES))
            .map(history::begin)
            .toList();
    Duration timeout = trouble == Trouble.FAILED_SYNC ? LIMIT : RESEND_TIMEOUT;
    Burst burst = Burst.again(cluster.connection(leader), appends, timeout);
    Eventually.holds(trouble + " to strike", LIMIT, () -> fault.count() > 0);
    cluster.peerProxy(follower).cut(); // The leader resends unacknowledged entries.
    burst.outcomes();

    NodeProcess.killTogether(List.of(leader, follower));
    cluster.disk(leader).cutPowerAtItsWorst();
    FaultyDisk.Undone undone = cluster.disk(follower).cutPowerAtItsWorst();
    fault.end();
    long acknowledged = history.acknowledged() - before;
    System.out.printf(
        "%s: %d of %d acknowledged; the power cut took from the follower %s%n",
        trouble, acknowledged, count, undone);
    follower.start();
    third.start();
    return acknowledged;
  }

  /** Returns the violations in the log of the two remaining nodes. */
  private List<String> lost(ProcessCluster cluster) {
    NodeProcess next =
        Eventually.value(
            "one of the two to lead and to answer",
            LIMIT,
            () ->
                cluster
                    .leader()
                    .map(Leader::node)
                    .filter(node -> cluster.connection(node).tryHead(PROBE).isPresent()));
    return HistoryChecker.check(history, cluster.connection(next).log(LIMIT));
  }
}
