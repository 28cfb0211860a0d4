package io.varve.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.cli.access.SecuredNodes;
import io.varve.client.ClusterOptions;
import io.varve.client.TlsOptions;
import io.varve.testing.Eventually;
import io.varve.testing.Ports;
import io.varve.testing.processes.AdminPort;
import io.varve.testing.processes.NodeProcess;
import io.varve.testing.processes.NodeYaml;
import io.varve.testing.processes.ProcessCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A cluster of processes with its own CA and administrator, as {@code varve certs} makes them. */
final class SecuredProcesses implements AutoCloseable {

  private final Path secrets;
  private final List<NodeProcess> nodes = new ArrayList<>();
  private final Cli administrator = new Cli();

  /** Starts the nodes, without waiting for them. */
  SecuredProcesses(Path directory, int size) throws IOException {
    secrets = Files.createDirectories(directory).resolve("secrets");
    Cli.Result made = new Cli().run("certs", "--out", secrets.toString());
    assertThat(made.exit()).as(made.toString()).isZero();
    Path config = directory.resolve("node.yaml");
    StringBuilder yaml =
        new StringBuilder("tuning:\n" + NodeYaml.SLOW_ELECTIONS.indent(2) + "members:\n");
    for (int i = 1; i <= size; i++) {
      String id = "n" + i;
      int client = Ports.reserve();
      int peer = Ports.reserve();
      int admin = Ports.reserve();
      yaml.append(
          "  - {id: %s, clientAddress: '127.0.0.1:%d', peerAddress: '127.0.0.1:%d'}\n"
              .formatted(id, client, peer));
      List<String> command =
          ProcessCluster.varve(
              ProcessCluster.Options.plain().jvmArgs(),
              "node",
              "--config=" + config,
              "--node-id=" + id,
              "--data=data",
              "--set=adminListen=127.0.0.1:" + admin);
      nodes.add(
          new NodeProcess(
              id,
              directory.resolve(id),
              command,
              client,
              peer,
              admin,
              SecuredNodes.nodeVariables(secrets)));
    }
    Files.writeString(config, yaml);
    administrator
        .with(SecuredNodes.variables(secrets.resolve("administrator.sh")))
        .with("VARVE_TARGET", target());
    nodes.forEach(NodeProcess::start);
  }

  void awaitReady() {
    for (NodeProcess node : nodes) {
      Eventually.holds(
          node + " to be ready",
          Duration.ofMinutes(3),
          () -> AdminPort.ready(node, Duration.ofSeconds(3)),
          () -> node.logTail(40));
    }
  }

  String target() {
    return nodes.stream()
        .map(node -> "127.0.0.1:" + node.clientPort())
        .collect(Collectors.joining(","));
  }

  /** Runs a command as the administrator, and returns its output. It must succeed. */
  String administer(String words, String... more) {
    Cli.Result result =
        administrator.run(
            Stream.concat(Stream.of((words + " --deadline 60").split(" ")), Stream.of(more))
                .toArray(String[]::new));
    assertThat(result.exit()).as("%s: %s", words, result).isZero();
    return result.out().strip();
  }

  /** The flags of {@code varve log move} that make this cluster the target. */
  String[] asMoveTarget() {
    return new String[] {
      "--to=" + target(),
      "--to-token=" + administrator.variable("VARVE_TOKEN"),
      "--to-tls-ca=" + administrator.variable("VARVE_TLS_CA"),
      "--to-tls-cert=" + administrator.variable("VARVE_TLS_CERT"),
      "--to-tls-key=" + administrator.variable("VARVE_TLS_KEY")
    };
  }

  /** Creates a token with these arguments of {@code varve access create}. */
  ClusterOptions access(String arguments) {
    return ClusterOptions.of(target())
        .withToken(administer("access create " + arguments))
        .withTls(
            TlsOptions.trusting(secrets.resolve("client/ca.crt"))
                .withCertificate(
                    secrets.resolve("client/tls.crt"), secrets.resolve("client/tls.key")));
  }

  /**
   * Stops a node, and returns what {@code varve inspect} prints for its store, which must be sound.
   */
  String stopAndInspect(String log, long position) {
    NodeProcess node = nodes.get(0);
    node.stop(Eventually.TIMEOUT);
    return new Commands(256)
        .run("inspect", node.dataDirectory(), "--log", log, "--position", position, "--json");
  }

  @Override
  public void close() {
    nodes.forEach(NodeProcess::destroy);
  }
}
