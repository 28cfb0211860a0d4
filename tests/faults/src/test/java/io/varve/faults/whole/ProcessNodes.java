package io.varve.faults.whole;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.processes.Clusters;
import io.varve.testing.processes.FaultyDisk;
import io.varve.testing.processes.NodeProcess;
import io.varve.testing.processes.NodeYaml;
import io.varve.testing.processes.ProcessCluster;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Three processes. Their faults are kills, partitions and power cuts. */
final class ProcessNodes implements Deployment {
  private final ProcessCluster cluster;

  ProcessNodes(Clusters clusters, ProcessCluster.Options options) {
    cluster =
        clusters.create(
            options
                .with(NodeYaml.SMALL_SNAPSHOTS)
                .with("historyCacheBytes: " + HISTORY_CACHE_BYTES)
                .onFaultyDisks(FaultyDisk.Metadata.ANY_ORDER)
                .onMachines());
  }

  @Override
  public String target() {
    return cluster.target();
  }

  @Override
  public List<Path> dataDirectories() {
    return cluster.nodes().stream().map(NodeProcess::dataDirectory).toList();
  }

  @Override
  public Path configFile() {
    return cluster.node(1).home().resolve("node.yaml");
  }

  @Override
  public void start() {
    cluster.start();
  }

  @Override
  public void stop() {
    cluster.nodes().parallelStream().forEach(NodeProcess::terminate);
  }

  @Override
  public void wipe() {
    // The power cut makes the disks forget the unsynced writes of the old files.
    cluster.nodes().forEach(node -> cluster.disk(node).cutPower(0));
    cluster.nodes().forEach(NodeProcess::wipe);
  }

  @Override
  public void disturb(SplittableRandom random) {
    List<NodeProcess> nodes = new ArrayList<>(cluster.nodes());
    Collections.shuffle(nodes, new Random(random.nextLong()));
    List<NodeProcess> victims = nodes.subList(0, 1 + random.nextInt(3));
    // The fault strikes at a random point of the operation; a purge takes seconds.
    pause(random.nextInt(random.nextBoolean() ? 50 : 2_000));
    switch (random.nextInt(4)) {
      case 0 -> NodeProcess.killTogether(victims);
      case 1 -> cluster.cutPower(victims, random);
      case 2 -> freeze(victims, random.nextInt(1_000, 5_000));
      default -> isolate(victims.get(0), random.nextInt(1_000, 5_000));
    }
    nodes.stream()
        .filter(node -> !node.alive() && victims.contains(node))
        .forEach(NodeProcess::start);
    cluster.awaitReady();
  }

  private static void freeze(List<NodeProcess> nodes, int millis) {
    nodes.forEach(NodeProcess::pause);
    pause(millis);
    nodes.forEach(NodeProcess::resume);
  }

  private void isolate(NodeProcess node, int millis) {
    int isolated = cluster.number(node);
    for (NodeProcess other : cluster.others(node)) {
      cluster.machines().cut(isolated, cluster.number(other));
      cluster.machines().cut(cluster.number(other), isolated);
      assertThat(cluster.machines().reaches(isolated, cluster.number(other))).isFalse();
    }
    pause(millis);
    cluster.machines().heal();
  }

  private static void pause(int millis) {
    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(millis));
  }
}
