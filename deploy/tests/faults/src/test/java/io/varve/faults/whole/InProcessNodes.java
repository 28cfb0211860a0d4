package io.varve.faults.whole;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.node.read.ReadLimits;
import io.varve.testing.nodes.TestCluster;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;

/** Nodes in the test's process. Their faults are snapshots and restarts. */
final class InProcessNodes implements Deployment, AutoCloseable {
  private final TestCluster cluster;

  InProcessNodes(Path directory, int nodes) {
    cluster =
        TestCluster.whole(
                directory,
                nodes,
                config ->
                    config
                        .withRaft(any -> TestCluster.QUICK)
                        .withReads(InProcessNodes::tinyCacheAndPages))
            .withFastClock();
  }

  private static ReadLimits tinyCacheAndPages(ReadLimits reads) {
    return reads
        .withHistoryCacheBytes(HISTORY_CACHE_BYTES)
        .withSizes(8, reads.windowEvents(), reads.checkpointPositions());
  }

  @Override
  public String target() {
    return cluster.target();
  }

  @Override
  public List<Path> dataDirectories() {
    return cluster.ids().stream().map(id -> cluster.config(id).dataDirectory()).toList();
  }

  @Override
  public Path configFile() {
    return cluster.configFile(cluster.ids().get(0));
  }

  @Override
  public void start() {
    cluster.start().awaitReady();
  }

  @Override
  public void stop() {
    cluster.stop();
    assertThat(cluster.halts()).isEmpty();
  }

  @Override
  public void wipe() {
    cluster.ids().forEach(cluster::wipe);
  }

  @Override
  public void disturb(SplittableRandom random) {
    String id = cluster.ids().get(random.nextInt(cluster.ids().size()));
    if (random.nextBoolean()) {
      cluster.node(id).raft().orElseThrow().requestSnapshot();
    } else {
      cluster.stop(id);
      start();
    }
  }

  @Override
  public void close() {
    cluster.close();
  }
}
