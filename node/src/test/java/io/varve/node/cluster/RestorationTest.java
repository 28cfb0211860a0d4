package io.varve.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.varve.node.config.ClusterConfig;
import io.varve.node.disk.NodeIdentity;
import io.varve.node.records.RestoreRecords;
import io.varve.node.restore.Restoration;
import io.varve.node.restore.Restoration.Result;
import io.varve.statemachine.AppendOutcome;
import io.varve.statemachine.snapshot.FileTrees;
import io.varve.statemachine.snapshot.LiveStore;
import io.varve.statemachine.store.restore.RestoreException;
import io.varve.statemachine.store.restore.RestorePoint;
import io.varve.testing.Eventually;
import io.varve.testing.nodes.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests bootstrapping a new cluster from a backup. */
@Timeout(120)
@Tag("integration")
class RestorationTest extends WithOwnCluster {

  /** Writes events to a temporary cluster, stops it, and returns its store directory. */
  private Path backup(int events) throws IOException {
    TestCluster old =
        TestCluster.raftOnly(directory.resolve("old"), 1, TestCluster.STEADY).start().awaitReady();
    for (int i = 0; i < events; i++) {
      old.append("s", 10);
    }
    old.close();
    return LiveStore.locate(old.config("n1").storeDirectory()).orElseThrow();
  }

  private static Restoration.Copy copyOf(Path store) {
    return target -> {
      for (Path file : FileTrees.children(store)) {
        Files.copy(file, target.resolve(file.getFileName()), StandardCopyOption.REPLACE_EXISTING);
      }
    };
  }

  private static ByteString chainHash(ClusterNode node, long position) {
    return node.reader().chainHash(position).orElseThrow();
  }

  @Test
  void restoredNodeWaitsForQuorumAndReplicatesToJoiningPeers() throws Exception {
    Path backup = backup(20);
    cluster = TestCluster.raftOnly(directory.resolve("new"), 3, TestCluster.STEADY);

    Result result =
        Restoration.run(
            cluster.config("n2"),
            copyOf(backup),
            RestorePoint.at(15),
            (position, action) -> {},
            Set.of(),
            false);

    assertThat(result.head()).isEqualTo(16);
    ClusterNode first = cluster.start("n2");
    Eventually.holds("it to lead", first::leads);
    assertThat(first.holdsBack())
        .hasValue(
            "the log was restored, and accepts no appends until a majority of the members votes:"
                + " 1 of 3 do");
    assertThat(first.notReady().orElseThrow()).contains("1 of 3 do");

    cluster.start("n1");
    Eventually.holds("a majority to vote", () -> first.holdsBack().isEmpty());
    cluster.start("n3");
    cluster.awaitReady();

    AppendOutcome.Appended appended = cluster.append("s", 10);
    assertThat(appended.firstPosition()).isEqualTo(18);
    assertThat(appended.versions().get(0).version()).isEqualTo(16);
    for (String id : cluster.ids()) {
      cluster.awaitHead(id, 18);
      assertThat(chainHash(cluster.node(id), 15)).isEqualTo(result.taken().chainHash());
      assertThat(cluster.node(id).reader().logIdentity())
          .isEqualTo(NodeIdentity.bytes(result.logIdentity()));
      assertThat(RestoreRecords.read(cluster.node(id).reader()))
          .containsExactly(
              new RestoreRecords.Restored(
                  NodeIdentity.uuid(result.taken().logIdentity()), 15, 0, true));
    }

    // The log survives a restart and the loss of the restored node's disk.
    cluster.ids().forEach(cluster::stop);
    cluster.wipe("n2");
    cluster.start().awaitReady();
    assertThat(cluster.append("s", 10).firstPosition()).isEqualTo(19);
  }

  @Test
  void restoredNodeStillWaitsForQuorumAfterRestart() throws Exception {
    Path backup = backup(3);
    cluster = TestCluster.raftOnly(directory.resolve("new"), 3, TestCluster.STEADY);
    Restoration.run(
        cluster.config("n1"),
        copyOf(backup),
        RestorePoint.NEWEST,
        (position, action) -> {},
        Set.of(),
        false);
    Eventually.holds("it to lead", cluster.start("n1")::leads);
    cluster.stop("n1");

    ClusterNode again = cluster.start("n1");

    Eventually.holds("it to lead", again::leads);
    assertThat(again.holdsBack()).isPresent();
    cluster.start().awaitReady();
    assertThat(cluster.append("s", 10).versions().get(0).version()).isEqualTo(4);
  }

  @Test
  void rejectedRestoreLeavesDirectoryUnchanged() throws Exception {
    Path backup = backup(3);
    cluster = TestCluster.raftOnly(directory.resolve("new"), 1, TestCluster.STEADY);
    ClusterConfig config = cluster.config("n1");

    assertThatThrownBy(() ->
            Restoration.run(
                config,
                copyOf(backup),
                RestorePoint.at(4),
                (position, action) -> {},
                Set.of(),
                false))
        .isInstanceOf(RestoreException.class)
        .hasMessage("position 4 is not in this backup, which ends at 3");
    assertThat(FileTrees.children(config.dataDirectory())).isEmpty();

    Files.createFile(config.dataDirectory().resolve("notes"));
    assertThatThrownBy(() ->
            Restoration.run(
                config,
                copyOf(backup),
                RestorePoint.NEWEST,
                (position, action) -> {},
                Set.of(),
                false))
        .isInstanceOf(RestoreException.class)
        .hasMessage(config.dataDirectory() + " is not empty: it has notes");
    assertThat(FileTrees.children(config.dataDirectory())).hasSize(1);
  }

  @Test
  void interruptedRestoreBlocksStartupAndCanBeRerun() throws Exception {
    Path backup = backup(3);
    cluster = TestCluster.raftOnly(directory.resolve("new"), 1, TestCluster.STEADY);
    ClusterConfig config = cluster.config("n1");
    Restoration.run(
        config, copyOf(backup), RestorePoint.NEWEST, (position, action) -> {}, Set.of(), false);
    // Simulate a crash just before the identity file is written.
    Files.createFile(config.restoringFile());
    Files.delete(config.identityFile());

    assertThatThrownBy(() -> cluster.start("n1"))
        .hasMessage(
            config.dataDirectory()
                + " has a restore that was not finished: run it again, or empty the directory");
    Restoration.run(
        config, copyOf(backup), RestorePoint.NEWEST, (position, action) -> {}, Set.of(), false);

    cluster.start().awaitReady();
    assertThat(cluster.append("s", 10).versions().get(0).version()).isEqualTo(4);
    assertThat(config.restoringFile()).doesNotExist();
  }

  @Test
  void retriedRestoreReusesDownloadedFiles() throws Exception {
    Path backup = backup(3);
    cluster = TestCluster.raftOnly(directory.resolve("new"), 1, TestCluster.STEADY);
    ClusterConfig config = cluster.config("n1");
    Restoration.Copy cut =
        target -> {
          copyOf(backup).into(target);
          throw new IOException("the store is away");
        };
    assertThatThrownBy(() ->
            Restoration.run(
                config, cut, RestorePoint.NEWEST, (position, action) -> {}, Set.of(), false))
        .hasRootCauseMessage("the store is away");
    assertThatThrownBy(() -> cluster.start("n1")).hasMessageContaining("was not finished");

    Restoration.run(
        config,
        fetchesNothing -> {},
        RestorePoint.NEWEST,
        (position, action) -> {},
        Set.of(),
        false);

    cluster.start().awaitReady();
    assertThat(cluster.append("s", 10).versions().get(0).version()).isEqualTo(4);
  }
}
