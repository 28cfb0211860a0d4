package io.varve.deployment;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.command.CreateContainerCmd;
import com.github.dockerjava.api.command.InspectContainerResponse;
import com.github.dockerjava.api.model.AccessMode;
import com.github.dockerjava.api.model.Bind;
import com.github.dockerjava.api.model.ExposedPort;
import com.github.dockerjava.api.model.Ports;
import com.github.dockerjava.api.model.Volume;
import io.varve.client.ClusterDescription;
import io.varve.client.VarveClient;
import io.varve.testing.Eventually;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.testcontainers.DockerClientFactory;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.Network;
import org.testcontainers.containers.output.ToStringConsumer;
import org.testcontainers.containers.wait.strategy.Wait;
import org.testcontainers.lifecycle.Startables;
import org.testcontainers.utility.DockerImageName;

/**
 * Three nodes in containers on a private network, where they resolve each other by name. The engine
 * publishes each node's client port on the host.
 */
final class ContainerCluster implements AutoCloseable {
  static final int SIZE = 3;

  private static final Duration READY_LIMIT = Duration.ofMinutes(3);
  private static final int CLIENT_PORT = 4520;
  private static final int KILLED = 128 + 9;

  private final Network network = Network.newNetwork();
  private final List<GenericContainer<?>> nodes = new ArrayList<>();
  private final List<ToStringConsumer> logs = new ArrayList<>();
  private final DockerClient docker = DockerClientFactory.lazyClient();
  private final Path config;

  ContainerCluster() throws IOException {
    config = Files.createTempFile("varve-cluster-", ".yaml");
    Files.writeString(config, yaml());
    // The image's user must be able to read the file.
    Files.setPosixFilePermissions(config, PosixFilePermissions.fromString("rw-r--r--"));
  }

  /** Starts the nodes and returns when all are ready. */
  void start() {
    for (int node = 0; node < SIZE; node++) {
      ToStringConsumer log = new ToStringConsumer();
      GenericContainer<?> container =
          new GenericContainer<>(DockerImageName.parse(Engine.IMAGE))
              .withImagePullPolicy(image -> false)
              .withNetwork(network)
              .withNetworkAliases(id(node))
              .withExposedPorts(CLIENT_PORT)
              .withCreateContainerCmdModifier(this::harden)
              .withEnv("VARVE_NODE_ID", id(node))
              .withEnv("VARVE_JAVA_OPTS", ContainerWorkspace.FRUGAL_JVM)
              .withLogConsumer(log)
              .waitingFor(
                  Wait.forLogMessage("ready node=.*\\n", 1).withStartupTimeout(READY_LIMIT));
      if (node == SIZE - 1) {
        // The image must also work with a UID that it does not know.
        container.withCreateContainerCmdModifier(command -> command.withUser("1000680000"));
      }
      nodes.add(container);
      logs.add(log);
    }
    Startables.deepStart(nodes).join();
    nodes.forEach(node -> Engine.awaitHealth(node.getContainerId(), "healthy"));
  }

  /** As strict as k8s/: what a node writes goes to its volume, and nothing runs from /tmp. */
  private void harden(CreateContainerCmd command) {
    Objects.requireNonNull(command.getHostConfig())
        .withReadonlyRootfs(true)
        .withTmpFs(Map.of("/tmp", "noexec,size=16m"))
        .withBinds(new Bind(config.toString(), new Volume("/etc/varve/varve.yaml"), AccessMode.ro));
  }

  static String id(int node) {
    return "node-" + (node + 1);
  }

  private static int index(String id) {
    return Integer.parseInt(id.substring("node-".length())) - 1;
  }

  /** Returns the configuration that all nodes share. Each gets its node id from the environment. */
  private static String yaml() {
    StringBuilder yaml = new StringBuilder();
    yaml.append("dataDirectory: /var/lib/varve\n");
    yaml.append("listen: 0.0.0.0:").append(CLIENT_PORT).append('\n');
    yaml.append("adminListen: 0.0.0.0:4522\n");
    yaml.append("insecure: true\n");
    yaml.append("members:\n");
    for (int node = 0; node < SIZE; node++) {
      yaml.append("  - id: ").append(id(node)).append('\n');
      yaml.append("    clientAddress: ").append(id(node)).append(":4520\n");
      yaml.append("    peerAddress: ").append(id(node)).append(":4521\n");
    }
    return yaml.toString();
  }

  /** Returns a node's address on the host, which changes when its container restarts. */
  String address(int node) {
    Ports.Binding[] bindings =
        Objects.requireNonNull(
            inspect(node)
                .getNetworkSettings()
                .getPorts()
                .getBindings()
                .get(ExposedPort.tcp(CLIENT_PORT)));
    return "127.0.0.1:" + bindings[0].getHostPortSpec();
  }

  /**
   * Creates a client without address discovery, since the host cannot resolve the advertised
   * addresses.
   */
  VarveClient client(Integer... reached) {
    return VarveClient.builder()
        .targets(List.of(reached).stream().map(this::address).toList())
        .learnAddresses(false)
        .deadline(Duration.ofMinutes(2))
        .build();
  }

  /** Waits until the client's node knows a leader, and returns the leader's index. */
  static int leader(VarveClient client) {
    return index(
        Eventually.value(
            "a leader", READY_LIMIT, () -> client.describe().leaderId().filter(id -> true)));
  }

  /** Sends SIGKILL to a node, and checks its exit code. */
  void kill(int node) {
    docker.killContainerCmd(nodes.get(node).getContainerId()).withSignal("KILL").exec();
    Eventually.holds("node " + id(node) + " is dead", READY_LIMIT, () -> !running(node));
    long code = exitCode(node);
    if (code != KILLED) {
      throw new AssertionError(id(node) + " was not killed: it ended with " + code);
    }
  }

  /** Starts a node's container again, with the volume it had. */
  void startAgain(int node) {
    docker.startContainerCmd(nodes.get(node).getContainerId()).exec();
  }

  /** Stops a node with SIGTERM, and returns its exit code. */
  long stop(int node) {
    docker
        .stopContainerCmd(nodes.get(node).getContainerId())
        .withTimeout((int) READY_LIMIT.toSeconds())
        .exec();
    return exitCode(node);
  }

  /** Runs a command in a node's container, and returns its output. */
  String execute(int node, String... command) throws Exception {
    var result = nodes.get(node).execInContainer(command);
    if (result.getExitCode() != 0) {
      throw new AssertionError(String.join(" ", command) + ": " + result);
    }
    return result.getStdout();
  }

  /** Returns whether all nodes are reachable members whose head is at least {@code position}. */
  static boolean whole(ClusterDescription cluster, long position) {
    return cluster.members().size() == SIZE
        && cluster.members().stream()
            .allMatch(member -> member.reachable() && member.head() >= position);
  }

  /** Returns the logs of all nodes. */
  String logs() {
    return logs.stream()
        .map(ToStringConsumer::toUtf8String)
        .collect(Collectors.joining("\n-- next node --\n"));
  }

  private boolean running(int node) {
    return Boolean.TRUE.equals(inspect(node).getState().getRunning());
  }

  private long exitCode(int node) {
    return Objects.requireNonNull(inspect(node).getState().getExitCodeLong());
  }

  private InspectContainerResponse inspect(int node) {
    return docker.inspectContainerCmd(nodes.get(node).getContainerId()).exec();
  }

  @Override
  public void close() throws IOException {
    nodes.forEach(GenericContainer::stop);
    network.close();
    Files.delete(config);
  }
}
