package io.varve.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.backup.Backup;
import io.varve.backup.BackupTarget;
import io.varve.backup.BackupTargets;
import io.varve.backup.Backups;
import io.varve.backup.S3Options;
import io.varve.client.VarveClient;
import io.varve.statemachine.audit.StoreAudit;
import io.varve.statemachine.snapshot.FileTrees;
import io.varve.testing.Eventually;
import io.varve.testing.processes.Attempt;
import io.varve.testing.processes.Clusters;
import io.varve.testing.processes.FaultyDisk;
import io.varve.testing.processes.NodeProcess;
import io.varve.testing.processes.NodeYaml;
import io.varve.testing.processes.ProcessCluster;
import io.varve.testing.processes.ProcessCluster.Options;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Replaces nodes, takes backups and restores one, under load and power cuts. An interrupted
 * operation is simply rerun, as the manual instructs.
 */
@Tag("faults")
class OperationsUnderFaultsTest {
  private static final Duration LIMIT = TestScale.TIMEOUT;
  private static final int ROUNDS = TestScale.of(2, 12);
  private static final Options OPTIONS =
      Options.plain().with(NodeYaml.SMALL_SNAPSHOTS).onFaultyDisks(FaultyDisk.Metadata.ANY_ORDER);

  /** What a joining node logs, in this order. Faults strike right after one of them. */
  private static final List<String> JOINING =
      List.of("serves its API", "it joins as a listener", "caught up; this node votes");

  @RegisterExtension private final Clusters clusters = new Clusters();
  @TempDir Path directory;

  private final SplittableRandom random = new SplittableRandom(TestScale.seed("operations"));
  private final History history = new History();
  private FaultyDisk.Undone undone = FaultyDisk.Undone.NOTHING;
  private int cuts;
  private int repeated;

  @Test
  void acknowledgedAppendsSurviveNodeReplacementBackupAndRestore() throws Exception {
    ProcessCluster cluster = clusters.create(OPTIONS).start();
    try (Caller caller = Caller.of(cluster, history);
        Load load = new Load(caller, 4, 4_000, random.split())) {
      for (int round = 0; round < ROUNDS; round++) {
        load.awaitMore(1 + random.nextInt(200), LIMIT);
        NodeProcess added = cluster.add("n" + (4 + round));
        caller.add(cluster.connect(added));
        join(cluster, added);
        load.awaitMore(1 + random.nextInt(100), LIMIT);
        remove(cluster, cluster.node(1));
        load.awaitMore(1 + random.nextInt(100), LIMIT);
        backUp(cluster);
      }
      load.stop();
    }
    succeeds(varve(Map.of(), "backup", backups().toString(), "--target", cluster.target()));
    int backups = assertBackupsMatchLog(cluster);
    FinalChecks.assertNothingLost(cluster, history);

    ProcessCluster restored = restore();
    try (Caller caller = Caller.of(restored, history)) {
      // The checker demands the original answers, marked as replayed.
      history.operations().stream()
          .filter(any -> random.nextInt(20) == 0)
          .forEach(operation -> caller.settle(operation, LIMIT));
      assertThat(caller.settle(Caller.append("after", "after", 0, 10), LIMIT))
          .isInstanceOf(Attempt.Committed.class);
    }
    long head = FinalChecks.assertNothingLost(restored, history);
    System.out.printf(
        "%d machines replaced, %d backups (%d run again), %d power cuts: %s; %d appends, head %d%n",
        ROUNDS, backups, repeated, cuts, undone, history.acknowledged(), head);
    assertThat(undone.sectorsUndone()).as("sectors that had not reached the disks").isPositive();
  }

  private void join(ProcessCluster cluster, NodeProcess added) {
    added.start();
    String step = JOINING.get(random.nextInt(JOINING.size()));
    Eventually.holds(
        added + " to log: " + step, LIMIT, () -> added.logContains(step), cluster::summary);
    cutAndAwaitReady(cluster);
  }

  private void remove(ProcessCluster cluster, NodeProcess old) {
    try (VarveClient client = DeviceLoad.client(cluster)) {
      CompletableFuture<Void> first =
          CompletableFuture.runAsync(() -> client.admin().removeMember(old.id()));
      Eventually.holds(() ->
          first.isDone()
              || cluster.nodes().stream()
                  .anyMatch(node -> node.logContains(old + " is no longer a member")));
      cutSome(cluster);
      Eventually.holds(first::isDone);
      client.admin().removeMember(old.id());
    }
    cluster.drop(old);
    cluster.awaitReady();
  }

  private void backUp(ProcessCluster cluster) {
    NodeProcess backup =
        varve(Map.of(), "backup", backups().toString(), "--target", cluster.target());
    Eventually.holds(() ->
        !backup.alive()
            || cluster.nodes().stream()
                .anyMatch(
                    node -> !FileTrees.children(node.dataDirectory().resolve("copies")).isEmpty()));
    cutAndAwaitReady(cluster);
    if (backup.exitCode() != 0) {
      repeated++;
      backup.start();
      succeeds(backup);
    }
  }

  /** Asserts that each backup is consistent and has the log's chain hash. Returns their count. */
  private int assertBackupsMatchLog(ProcessCluster cluster) throws IOException {
    try (BackupTarget target =
            BackupTargets.open(backups().toString(), Map.of(), S3Options.DEFAULTS);
        VarveClient client = DeviceLoad.client(cluster)) {
      Backups backups = new Backups(target);
      List<Backup> all =
          backups
              .list(broken -> {
                throw new AssertionError(broken);
              })
              .all();
      assertThat(all).hasSizeGreaterThan(ROUNDS);
      for (Backup backup : all) {
        Path store = directory.resolve(backup.name());
        backups.materialise(backup, store, bytes -> {});
        StoreAudit.Report report = StoreAudit.run(store, backup.head());
        assertThat(report.problems()).isEmpty();
        assertThat(report.chainHash())
            .isEqualTo(
                HexFormat.of().formatHex(client.chainHash(backup.head()).hash().toByteArray()));
      }
      return all.size();
    }
  }

  /** The power fails during the restore, right after it, and while the others copy the log. */
  private ProcessCluster restore() {
    ProcessCluster cluster = clusters.create(OPTIONS);
    NodeProcess first = cluster.node(1);
    FaultyDisk disk = cluster.disk(first);
    FaultyDisk.Fault stuck = disk.delay(60_000, ".sst", FaultyDisk.Operation.SYNC);
    NodeProcess restore =
        varve(
            disk.environment(),
            "restore",
            backups().toString(),
            "--config",
            first.home().resolve("node.yaml").toString());
    Eventually.holds(() -> stuck.count() > 0 || !restore.alive());
    restore.kill();
    stuck.end();
    undone = undone.plus(disk.cutPower(random.nextLong()));
    restore.start();
    succeeds(restore);
    undone = undone.plus(disk.cutPower(random.nextLong()));
    cuts += 2;

    first.start();
    cluster.node(2).start();
    join(cluster, cluster.node(3));
    return cluster;
  }

  private void cutAndAwaitReady(ProcessCluster cluster) {
    cutSome(cluster);
    cluster.awaitReady();
  }

  /** Cuts the power of a random, non-empty set of nodes, and restarts them. */
  private void cutSome(ProcessCluster cluster) {
    List<NodeProcess> nodes = new ArrayList<>(cluster.nodes());
    Collections.shuffle(nodes, new Random(random.nextLong()));
    List<NodeProcess> victims = nodes.subList(0, 1 + random.nextInt(nodes.size()));
    undone = undone.plus(cluster.cutPower(victims, random));
    cuts++;
    victims.forEach(NodeProcess::start);
  }

  private Path backups() {
    return directory.resolve("backups");
  }

  private NodeProcess varve(Map<String, String> environment, String... arguments) {
    NodeProcess command =
        new NodeProcess(
            arguments[0],
            directory.resolve(arguments[0]),
            ProcessCluster.varve(OPTIONS.jvmArgs(), arguments),
            0,
            0,
            0,
            environment);
    command.start();
    return command;
  }

  private static void succeeds(NodeProcess command) {
    assertThat(command.exitCode()).as(() -> command.logTail(40)).isZero();
  }
}
