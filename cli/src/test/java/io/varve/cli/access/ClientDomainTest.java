package io.varve.cli.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.CliNodes;
import io.varve.cli.Varve;
import io.varve.client.ClusterDescription;
import io.varve.client.VarveClient;
import io.varve.testing.Eventually;
import io.varve.testing.Programs;
import io.varve.testing.logging.LogCapture;
import io.varve.testing.processes.QuickJava;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a cluster with a {@code clientDomain} from a command line that cannot resolve its host
 * names.
 */
@Tag("integration")
class ClientDomainTest {
  @TempDir Path directory;

  private static Map<String, String> byName(CliNodes nodes) {
    String members =
        IntStream.range(0, 3)
            .mapToObj(node ->
                "{id: n%d, clientAddress: '%s', peerAddress: '%s'}"
                    .formatted(
                        node + 1,
                        nodes.address(node).replace("127.0.0.1", "localhost"),
                        nodes.peerAddress(node)))
            .collect(Collectors.joining(",", "[", "]"));
    return Map.of("VARVE_MEMBERS", members, "VARVE_CLIENT_DOMAIN", "shop.svc");
  }

  @Test
  @Timeout(400) // The four processes take 150 s when other tests run in parallel.
  void clientDomainNeedsCertificateAndCliHandlesUnresolvableHosts() throws Exception {
    try (LogCapture log = LogCapture.containing("localhost.shop.svc");
        SecuredNodes cluster = new SecuredNodes(directory, ClientDomainTest::byName);
        VarveClient client = cluster.client(cluster.administrator).learnAddresses(false).build()) {
      assertThat(client.describe().members())
          .allMatch(member -> member.clientAddress().startsWith("localhost:"));
      assertThat(log.lines())
          .anyMatch(line ->
              line.contains("until this node's certificate has the name localhost.shop.svc"));

      cluster.makeCertificates("*.shop.svc");

      ClusterDescription advertised =
          Eventually.value(
              client::describe,
              now ->
                  now.members().stream()
                          .allMatch(
                              member -> member.clientAddress().startsWith("localhost.shop.svc:"))
                      && now.members().stream()
                          .anyMatch(member -> member.role() == ClusterDescription.Role.FOLLOWER));
      int follower =
          advertised.members().stream()
              .map(ClusterDescription.Member::role)
              .toList()
              .indexOf(ClusterDescription.Role.FOLLOWER);
      Map<String, String> tunnel = new HashMap<>(cluster.variables("administrator.sh"));
      tunnel.put("VARVE_TARGET", cluster.nodes.address(follower));

      assertThat(outside(tunnel, "append --source s --type T")).contains("appended at", "exit 0");
      assertThat(outside(tunnel, "backup " + directory.resolve("backups")))
          .contains("is complete", "exit 0");
      assertThat(outside(tunnel, "verify"))
          .contains("do not resolve on this machine", "--nodes", "exit 4");
      assertThat(outside(tunnel, "doctor"))
          .contains("do not resolve on this machine", "kubectl exec");
    }
  }

  /**
   * Runs a command in a process that resolves only localhost, and returns its output and exit code.
   */
  private String outside(Map<String, String> variables, String words) throws IOException {
    Path hosts = Files.writeString(directory.resolve("hosts"), "127.0.0.1 localhost\n");
    List<String> command =
        new ArrayList<>(List.of("bash", "-c", "env \"$@\" 2>&1; echo exit $?", "-"));
    variables.forEach((name, value) -> command.add(name + "=" + value));
    command.addAll(QuickJava.command(List.of("-Djdk.net.hosts.file=" + hosts)));
    command.add(Varve.class.getName());
    command.addAll(List.of((words + " --deadline 60").split(" ")));
    return Programs.run(command);
  }
}
