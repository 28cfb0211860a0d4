package io.varve.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.v1.RecordedEvent;
import io.varve.testing.processes.NodeProcess;
import io.varve.testing.processes.ProcessCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** The invariants to check at the end of any fault test. */
final class FinalChecks {
  private static final Duration LIMIT = TestScale.TIMEOUT;

  private FinalChecks() {}

  /**
   * Waits until all nodes are ready, and checks each node's log against the client history. Then
   * stops the nodes, audits their stores and compares their chain hashes.
   *
   * @return the head
   */
  static long assertNothingLost(ProcessCluster cluster, History history) throws Exception {
    cluster.awaitReady();
    long head = cluster.awaitEqualHeads();
    List<List<RecordedEvent>> logs = new ArrayList<>();
    for (NodeProcess node : cluster.nodes()) {
      List<RecordedEvent> log = cluster.connection(node).log(LIMIT);
      assertThat(HistoryChecker.check(history, log)).as("as %s reads it", node).isEmpty();
      logs.add(log);
    }
    assertThat(logs).allMatch(log -> log.equals(logs.get(0)));
    assertThat(head).isEqualTo(logs.get(0).size());
    cluster.nodes().forEach(NodeProcess::terminate);
    DiskAudit.assertEqualChains(cluster, head);
    return head;
  }
}
