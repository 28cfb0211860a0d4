package io.varve.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.demo.DemoPorts;
import io.varve.statemachine.snapshot.FileTrees;
import io.varve.testing.Eventually;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * Three nodes that {@code varve node} runs in this process, each with a configuration file: for
 * tests of that command, of its files and of what an operator does with them.
 */
public final class CliNodes implements AutoCloseable {

  private final Path directory;
  private final Map<String, String> environment = new HashMap<>();
  private final DemoPorts ports = ReservedPorts.forDemo();
  private final Map<Integer, Cli.Running> running = new TreeMap<>();

  /** Three nodes that do not run yet, with their files and data below a directory. */
  public CliNodes(Path directory) {
    this.directory = directory;
  }

  /** With more variables for each node that starts. */
  public CliNodes with(Map<String, String> variables) {
    environment.putAll(variables);
    return this;
  }

  public DemoPorts ports() {
    return ports;
  }

  /** A command line whose default target they are. */
  public Cli cli() {
    return new Cli().with("VARVE_TARGET", ports.clientAddresses());
  }

  /** Where clients reach them. */
  public String addresses() {
    return ports.clientAddresses();
  }

  /** Where clients reach one of them, 0 to 2. */
  public String address(int node) {
    return ports.clientAddress(node);
  }

  /** The data directory of one of them. */
  public Path data(int node) {
    return directory.resolve("data-" + (node + 1));
  }

  /** The configuration file of one of them, n1 to n3. */
  public Path config(int node) throws IOException {
    StringBuilder yaml = new StringBuilder();
    yaml.append("nodeId: n").append(node + 1).append('\n');
    yaml.append("dataDirectory: ").append(data(node)).append('\n');
    yaml.append("adminListen: ").append(ports.adminAddress(node)).append('\n');
    yaml.append("members:\n");
    for (int member = 0; member < 3; member++) {
      yaml.append("  - id: n").append(member + 1).append('\n');
      yaml.append("    clientAddress: ").append(ports.clientAddress(member)).append('\n');
      yaml.append("    peerAddress: ").append(ports.peerAddress(member)).append('\n');
    }
    return Files.writeString(directory.resolve("n" + (node + 1) + ".yaml"), yaml);
  }

  /** Starts one of them. */
  public void start(int node) throws IOException {
    ReservedPorts.awaitFree(ports, node);
    running.put(
        node,
        new Cli().steady().with(environment).start("node", "--config", config(node).toString()));
  }

  /** Stops one of them that runs. */
  public void stop(int node) {
    Cli.Running stopped = running.remove(node);
    stopped.stop();
    assertThat(stopped.result()).succeedsWithin(60, TimeUnit.SECONDS);
  }

  /** Starts those that do not run, and waits until all are of use. */
  public void startAll() throws IOException {
    for (int node = 0; node < 3; node++) {
      if (!running.containsKey(node)) {
        start(node);
      }
    }
    for (Cli.Running node : running.values()) {
      Eventually.holds(() -> node.out().startsWith("ready ") || node.result().isDone());
      assertThat(node.result()).as(node::err).isNotDone();
    }
  }

  /** Waits until one of them answers local reads. */
  public void awaitReads(int node) {
    Cli.Running started = running.get(node);
    Eventually.holds(
        () ->
            started.result().isDone()
                || cli().run("head", "--local", "--target", address(node)).exit() == 0);
    assertThat(started.result()).as(started::err).isNotDone();
  }

  /** Stops all. */
  public void stop() {
    running.values().forEach(Cli.Running::stop);
    running
        .values()
        .forEach(node -> assertThat(node.result()).succeedsWithin(60, TimeUnit.SECONDS));
    running.clear();
  }

  /** Takes the disk of a stopped one away. */
  public void loseDisk(int node) {
    FileTrees.delete(data(node));
  }

  @Override
  public void close() {
    stop();
  }
}
