package io.varve.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.node.disk.NodeIdentity;
import io.varve.node.raft.RaftLogFiles;
import io.varve.node.raft.RaftStorageFiles;
import io.varve.node.scrub.Scrub;
import io.varve.statemachine.CheckedFile;
import io.varve.statemachine.scrub.FileChecksum;
import io.varve.testing.Eventually;
import io.varve.testing.nodes.FastClock;
import io.varve.testing.nodes.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Scrubbing detects and repairs bit flips in files that are not otherwise read. */
@Timeout(180)
@Tag("integration")
class ScrubRepairTest extends WithOwnCluster {

  private static final int KIB = 1 << 10;

  private long head;

  @BeforeEach
  void start() {
    cluster =
        TestCluster.raftOnly(
                directory,
                3,
                TestCluster.STEADY.toBuilder()
                    .snapshotLogBytes(Long.MAX_VALUE)
                    .logSegmentBytes(128 * KIB)
                    .logPreallocatedBytes(16 * KIB)
                    .build())
            .start()
            .awaitReady();
    cluster.appendBytes(KIB * KIB, 4 * KIB);
    head = cluster.append("last", 10).lastPosition();
    cluster.ids().forEach(id -> cluster.awaitHead(id, head));
    cluster.ids().forEach(this::takeSnapshot);
  }

  /** Takes a snapshot, which also flushes the store. */
  private void takeSnapshot(String id) {
    ClusterNode node = cluster.node(id);
    long taken = node.snapshotStatus().taken();
    node.raft().orElseThrow().snapshots().request();
    Eventually.holds("a snapshot", () -> node.snapshotStatus().taken() > taken);
  }

  private Scrub scrub(String id) {
    return Scrub.start(
        DataFiles.of(cluster.node(id), cluster.config(id)),
        1L << 40,
        directory.resolve("scrub-of-" + id),
        () -> true,
        new FastClock());
  }

  private static void damage(Path file) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    bytes[bytes.length / 2] ^= 1;
    // Write in place, so that hard links are corrupted too.
    Files.write(file, bytes);
  }

  @Test
  void scrubRepairsCorruptStoreOnFollowerAndLeader() throws IOException {
    String leader = cluster.awaitLeader();
    for (String id : new String[] {cluster.othersThan(leader).get(0), cluster.awaitLeader()}) {
      ClusterNode node = cluster.node(id);
      Path largest =
          node.reader().files().stream()
              .map(FileChecksum.class::cast)
              .max(Comparator.comparingLong(FileChecksum::bytes))
              .orElseThrow()
              .path();
      damage(largest);

      Scrub scrub = scrub(id);
      try {
        Eventually.holds(id + " to find it", () -> node.damage().found().isPresent());
        assertThat(node.damage().found().orElseThrow()).contains(largest.toString());
      } finally {
        scrub.close();
      }

      Eventually.holds(id + " to be given a copy", () -> node.damage().found().isEmpty());
      Eventually.holds(id + " to be ready", node::ready);
      cluster.awaitHead(id, head);
      assertThat(largest).doesNotExist();
      for (CheckedFile file : node.reader().files()) {
        file.check(read -> {});
      }
      assertThat(node.reader().event(head / 2))
          .isEqualTo(cluster.node(cluster.othersThan(id).get(0)).reader().event(head / 2));
    }
  }

  @Test
  void scrubPurgesCorruptRaftSegmentByTakingSnapshot() throws IOException {
    String id = cluster.othersThan(cluster.awaitLeader()).get(0);
    ClusterNode node = cluster.node(id);
    NodeIdentity identity = NodeIdentity.load(cluster.config(id).identityFile()).orElseThrow();
    Path log =
        new RaftStorageFiles(cluster.config(id).raftDirectory(), identity.clusterId()).current();
    Path closed = new RaftLogFiles(log).closedFiles().get(1).path();
    damage(closed);
    long taken = node.snapshotStatus().taken();
    cluster.awaitHead(id, cluster.append("something new", 10).lastPosition());

    Scrub scrub = scrub(id);
    try {
      Eventually.holds("the file to go", () -> !Files.exists(closed));
    } finally {
      scrub.close();
    }

    Eventually.holds("the snapshot", () -> node.snapshotStatus().taken() == taken + 1);
    assertThat(node.damage().found()).isEmpty();
    assertThat(node.snapshotStatus().installed()).isZero();
    cluster.stop(id);
    cluster.start(id);
    cluster.awaitHead(id, cluster.maxHead());
  }
}
