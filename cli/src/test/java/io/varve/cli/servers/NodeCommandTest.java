package io.varve.cli.servers;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.cli.HttpStatus;
import io.varve.cli.ReservedPorts;
import io.varve.demo.DemoPorts;
import io.varve.testing.Elections;
import io.varve.testing.Eventually;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Elections
class NodeCommandTest {
  @TempDir Path directory;
  private final DemoPorts ports = ReservedPorts.forDemo();
  private final Cli cli = new Cli().with("VARVE_TARGET", ports.clientAddresses());
  private final List<Cli.Running> nodes = new ArrayList<>();

  @AfterEach
  void stop() {
    nodes.forEach(Cli.Running::stop);
  }

  @Test
  void threeNodesFormClusterAndStopCleanly() throws Exception {
    for (int node = 0; node < 3; node++) {
      nodes.add(cli.start("node", "--config", config(node).toString()));
    }
    for (int node = 0; node < 3; node++) {
      Cli.Running running = nodes.get(node);
      Eventually.holds(() -> running.out().startsWith("ready ") || running.result().isDone());
      assertThat(running.result()).as(running::err).isNotDone();
      assertThat(running.out())
          .matches(
              "ready node=n"
                  + (node + 1)
                  + " grpc="
                  + ports.clientAddress(node)
                  + " admin=127\\.0\\.0\\.1:\\d+\n");
    }

    assertThat(cli.run("append", "--source", "s", "--type", "T").exit()).isZero();
    cli.wholeCluster();

    // Stop one at a time: the last node must stop even without a majority.
    for (Cli.Running running : nodes) {
      running.stop();
      assertThat(running.result().get(60, TimeUnit.SECONDS).exit()).isZero();
    }
  }

  @Test
  void portInUseIsReported() throws Exception {
    nodes.add(cli.start("node", "--config", config(0).toString()));
    // Probe by connecting, since binding the port could make the node's own bind fail.
    Eventually.holds(() -> accepts(ports.base()) || nodes.get(0).result().isDone());
    assertThat(nodes.get(0).result()).as(nodes.get(0)::err).isNotDone();
    Path second =
        Files.writeString(
            directory.resolve("second.yaml"),
            Files.readString(config(0)).replace("/data-1", "/data-other"));

    Cli.Result result = cli.run("node", "--config", second.toString());

    assertThat(result.exit()).isEqualTo(1);
    assertThat(result.err()).contains("varve: node n1 cannot start: ").contains("in use");
  }

  @Test
  void invalidOrMissingConfigIsReported() throws IOException {
    Path file = Files.writeString(directory.resolve("node.yaml"), "nodeId: n1\nmembres: []\n");

    Cli.Result result = cli.run("node", "--config", file.toString());

    assertThat(result.exit()).isEqualTo(1);
    assertThat(result.err()).startsWith("varve: " + file + ": ");
    assertThat(cli.run("node", "--config", "/no/such/file").err()).contains("/no/such/file");
    assertThat(cli.run("node").exit()).isEqualTo(2);
  }

  @Test
  void flagsAndTheEnvironmentOverrideTheFile() throws Exception {
    Path file = config(0);
    Path data = directory.resolve("elsewhere");
    Cli.Running running =
        cli.with("VARVE_ADMIN_LISTEN", ports.adminAddress(1))
            .start(
                "node",
                "--config",
                file.toString(),
                "--node-id",
                "n2",
                "--data",
                data.toString(),
                "--set",
                "limits.events=7");
    nodes.add(running);
    String ready = "http://" + ports.adminAddress(1) + "/ready";
    Eventually.holds(() -> running.result().isDone() || HttpStatus.of(ready) == 503);

    assertThat(running.result()).as(running::err).isNotDone();
    Eventually.holds(() -> Files.isDirectory(data));
    running.stop();
    assertThat(running.result().get(60, TimeUnit.SECONDS).exit()).isZero();

    assertThat(cli.run("node", "--config", file.toString(), "--set", "limits.event=7").err())
        .contains("--set limits.event: unknown key 'limits.event'; did you mean 'limits.events'?");
    assertThat(
            cli.with("VARVE_LIMITS_EVENTS", "many").run("node", "--config", file.toString()).err())
        .contains("VARVE_LIMITS_EVENTS: 'limits.events' must be a whole number from 1 to 4096");
  }

  private static boolean accepts(int port) {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      return socket.isConnected();
    } catch (IOException e) {
      return false;
    }
  }

  private Path config(int node) throws IOException {
    StringBuilder yaml = new StringBuilder();
    yaml.append("nodeId: n").append(node + 1).append('\n');
    yaml.append("dataDirectory: ").append(directory).append("/data-").append(node + 1).append('\n');
    yaml.append("members:\n");
    for (int member = 0; member < 3; member++) {
      yaml.append("  - id: n").append(member + 1).append('\n');
      yaml.append("    clientAddress: ").append(ports.clientAddress(member)).append('\n');
      yaml.append("    peerAddress: ").append(ports.peerAddress(member)).append('\n');
    }
    return Files.writeString(directory.resolve("n" + node + ".yaml"), yaml);
  }
}
