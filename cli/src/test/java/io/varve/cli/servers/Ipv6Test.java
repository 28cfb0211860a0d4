package io.varve.cli.servers;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.cli.HttpStatus;
import io.varve.testing.Eventually;
import io.varve.testing.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Every place that takes HOST:PORT takes an IPv6 address in brackets. */
@Tag("integration")
class Ipv6Test {
  private static final Pattern READY =
      Pattern.compile("ready node=n\\d grpc=\\[::1]:\\d+ admin=(\\[::1]:\\d+)\n");

  private static final Pattern GATEWAY = Pattern.compile("ready http=(\\[::1]:\\d+)\n");

  @TempDir Path directory;
  private final List<String> clientAddresses = addresses();
  private final List<String> peerAddresses = addresses();
  private final Cli cli = new Cli();
  private final List<Cli.Running> started = new ArrayList<>();

  private static List<String> addresses() {
    List<String> addresses = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      addresses.add("[::1]:" + Ports.reserve());
    }
    return addresses;
  }

  @AfterEach
  void stop() {
    started.forEach(Cli.Running::stop);
    started.forEach(running -> running.result().join());
  }

  @Test
  void clusterClientAndGatewayWorkOverIpv6() throws Exception {
    for (int node = 0; node < 3; node++) {
      started.add(new Cli().steady().start("node", "--config", node(node).toString()));
    }
    List<String> admins = new ArrayList<>();
    for (Cli.Running node : List.copyOf(started)) {
      admins.add(address(node, READY));
    }
    String targets = String.join(",", clientAddresses);

    // This node may be a follower, whose leader hint must then be usable.
    Cli.Result appended =
        cli.run("append", "--target", clientAddresses.get(2), "--source", "s", "--type", "T");
    assertThat(appended.exit()).as(appended.err()).isZero();
    assertThat(cli.run("read", "--target", targets, "--source", "s", "--json").json()).hasSize(1);
    assertThat(cli.run("cluster", "describe", "--target", targets).out()).contains(clientAddresses);

    Path config =
        Files.writeString(
            directory.resolve("gateway.yaml"),
            "listen: '[::1]:0'\ntargets: '%s'\nadmin: '%s'\nidentity: {mode: open}\n"
                .formatted(targets, String.join(",", admins)));
    Cli.Running gateway = cli.start("gateway", "--config", config.toString());
    started.add(gateway);
    String ready = "http://" + address(gateway, GATEWAY) + "/ready";
    Eventually.holds(() -> HttpStatus.of(ready) == 200);
  }

  private static String address(Cli.Running running, Pattern line) {
    Eventually.holds(() -> running.out().startsWith("ready ") || running.result().isDone());
    assertThat(running.result()).as(running::err).isNotDone();
    assertThat(running.out()).matches(line);
    Matcher ready = line.matcher(running.out());
    assertThat(ready.find()).isTrue();
    return ready.group(1);
  }

  private Path node(int node) throws IOException {
    StringBuilder yaml = new StringBuilder();
    yaml.append("nodeId: n").append(node + 1).append('\n');
    yaml.append("dataDirectory: ").append(directory).append("/data-").append(node + 1).append('\n');
    yaml.append("listen: '").append(clientAddresses.get(node)).append("'\n");
    yaml.append("peerListen: '").append(peerAddresses.get(node)).append("'\n");
    yaml.append("adminListen: '[::1]:0'\n");
    yaml.append("members:\n");
    for (int member = 0; member < 3; member++) {
      yaml.append("  - id: n").append(member + 1).append('\n');
      yaml.append("    clientAddress: '").append(clientAddresses.get(member)).append("'\n");
      yaml.append("    peerAddress: '").append(peerAddresses.get(member)).append("'\n");
    }
    return Files.writeString(directory.resolve("n" + node + ".yaml"), yaml);
  }
}
