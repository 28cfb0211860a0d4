package io.varve.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.statemachine.EmptyStoreException;
import io.varve.statemachine.audit.StoreAudit;
import io.varve.statemachine.audit.StoreAudit.Report;
import io.varve.statemachine.snapshot.LiveStore;
import io.varve.testing.processes.NodeProcess;
import io.varve.testing.processes.ProcessCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Audits the stores of stopped nodes: recomputes each chain hash from the event records, and checks
 * the indexes against them.
 */
final class DiskAudit {
  private DiskAudit() {}

  /**
   * Asserts that a killed node's events and indexes agree, however far its store lags. If the node
   * never flushed, the store is empty and all data is in the Raft log.
   */
  static void assertSoundAfterKill(NodeProcess node) throws IOException {
    try (Stream<Path> files = Files.list(store(node))) {
      if (files.noneMatch(file -> file.toString().endsWith(".sst"))) {
        return;
      }
    }
    try {
      assertSound(node, Long.MAX_VALUE);
    } catch (EmptyStoreException e) {
      // Killed during the first flush: an SST file exists, but is not yet part of the store.
    }
  }

  private static Path store(NodeProcess node) {
    return LiveStore.locate(node.dataDirectory().resolve("store"))
        .orElseThrow(() -> new AssertionError(node + " has no store"));
  }

  private static Report assertSound(NodeProcess node, long chainPosition) {
    if (node.alive()) {
      throw new IllegalStateException(node + " is alive");
    }
    Report report = StoreAudit.run(store(node), chainPosition);
    assertThat(report.problems()).as("problems in the store of %s", node).isEmpty();
    assertThat(report.clean()).as("the store of %s is clean", node).isTrue();
    return report;
  }

  /**
   * Asserts that all stores are consistent and have the same chain hash at {@code head}. The nodes
   * must have stopped gracefully, so that their stores are flushed.
   */
  static void assertEqualChains(ProcessCluster cluster, long head) {
    Map<NodeProcess, Report> reports = new LinkedHashMap<>();
    cluster.nodes().forEach(node -> reports.put(node, assertSound(node, head)));
    reports.forEach((node, report) ->
        System.out.printf(
            "%s: chain at %d of %d is %s, index %d%n",
            node,
            report.chainPosition(),
            report.head(),
            report.chainHash().substring(0, 16),
            report.appliedIndex()));
    assertThat(reports.values()).allMatch(report -> report.head() == head, "has all events");
    List<String> chains = reports.values().stream().map(Report::chainHash).distinct().toList();
    assertThat(chains).as("the chains recomputed from each disk").hasSize(1);
  }
}
