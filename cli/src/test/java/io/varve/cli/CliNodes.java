package io.varve.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTimeout;

import io.varve.node.NodeConfig;
import io.varve.node.memory.ProcessMemory;
import io.varve.testing.Eventually;
import io.varve.testing.nodes.IndexJobClock;
import io.varve.testing.nodes.TestCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A {@link TestCluster} of nodes, indexed from 0, that are configured as an operator would: by
 * files and environment variables.
 */
public final class CliNodes implements AutoCloseable {
  private final Map<String, String> environment = new HashMap<>(Cli.STEADY_ELECTIONS);
  private final TestCluster cluster;
  private InstantSource clock = InstantSource.system();

  /** Creates the stopped nodes n1 to n3, with their files and data under {@code directory}. */
  public CliNodes(Path directory) {
    this(directory, "n");
  }

  public CliNodes(Path directory, String idPrefix) {
    this(directory, List.of(idPrefix + 1, idPrefix + 2, idPrefix + 3));
  }

  public CliNodes(Path directory, List<String> ids) {
    cluster =
        TestCluster.fromConfigFiles(
            directory,
            ids,
            file -> {
              NodeConfig.Builder config =
                  NodeConfig.load(
                      file,
                      NodeConfig.overrides().environment(environment),
                      ProcessMemory.ofNode(environment))
                      .toBuilder();
              config.pipelineBuilder().clock(clock);
              return config.build();
            });
  }

  /** Adds environment variables, which apply from each node's next start. */
  public CliNodes with(Map<String, String> variables) {
    environment.putAll(variables);
    return this;
  }

  /** Sets the clock that nodes get from their next start. It keeps running. */
  public void setClock(Instant now) {
    clock = InstantSource.offset(InstantSource.system(), Duration.between(Instant.now(), now));
  }

  /** Stops index builds and drops from advancing, from each node's next start. */
  public void pauseIndexJob() {
    cluster.withClock(new IndexJobClock());
  }

  /** Returns a command line that targets these nodes by default. */
  public Cli cli() {
    return new Cli().with("VARVE_TARGET", addresses());
  }

  public String addresses() {
    return cluster.target();
  }

  public String address(int node) {
    return cluster.address(id(node));
  }

  public String peerAddress(int node) {
    return cluster.config(id(node)).self().peerAddress();
  }

  public String adminAddress(int node) {
    return cluster.adminAddress(id(node));
  }

  public Path data(int node) {
    return cluster.config(id(node)).dataDirectory();
  }

  public Path config(int node) {
    return cluster.configFile(id(node));
  }

  public void start(int node) {
    cluster.start(id(node));
  }

  /** Starts the stopped nodes in parallel, and waits until all are ready. */
  public void startAll() {
    cluster.ids().parallelStream().forEach(cluster::start);
    cluster.awaitReady();
  }

  /** Waits until a node answers local reads. */
  public void awaitReads(int node) {
    Eventually.holds(() -> cli().run("head", "--local", "--target", address(node)).exit() == 0);
  }

  public void stop(int node) {
    cluster.stop(id(node));
  }

  /** Stops all nodes, and fails if any has halted. */
  public void stop() {
    assertTimeout(Duration.ofSeconds(60), () -> cluster.stop());
    assertThat(cluster.halts()).as("nodes that halted").isEmpty();
  }

  /** Deletes a stopped node's data directory. */
  public void loseDisk(int node) {
    cluster.wipe(id(node));
  }

  @Override
  public void close() {
    stop();
  }

  private String id(int node) {
    return cluster.ids().get(node);
  }
}
