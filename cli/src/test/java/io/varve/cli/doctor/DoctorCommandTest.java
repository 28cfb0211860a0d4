package io.varve.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.cli.ReservedPorts;
import io.varve.cli.SharedCluster;
import io.varve.demo.DemoPorts;
import io.varve.gateway.Gateway;
import io.varve.gateway.GatewayConfig;
import io.varve.gateway.identity.IdentityOptions;
import io.varve.testing.Ports;
import io.varve.testing.nodes.TestCluster;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

@ExtendWith(SharedCluster.class)
class DoctorCommandTest {

  /** A marker that is placed wherever a user might put a secret. */
  private static final String SECRET = "hunter2hunter2hunter2hunter2hunter2";

  @TempDir Path directory;

  @Test
  void healthyClusterHasNoProblems(Cli cli) {
    cli.wholeCluster();

    Cli.Result result = cli.run("doctor", "--json");

    assertThat(result.exit()).as(result.out()).isZero();
    assertThat(seen(result, "leader")).containsPattern("node-\\d leads, term \\d+");
    assertThat(seen(result, "majority")).isEqualTo("ok: 3 of 3 members vote");
    assertThat(result.json().stream().filter(one -> one.get("check").asString().equals("ready")))
        .hasSize(3)
        .allMatch(one -> one.get("seen").asString().startsWith("ready, up for"));
    assertThat(seen(result, "disk-space")).contains(" are free, ");
    assertThat(seen(result, "open-files")).contains(" files are open");
  }

  @Test
  void unreachableClusterIsReportedAsProblem() {
    String nobody = Ports.reserveAddress();

    Cli.Result result = new Cli().run("doctor", "--json", "--deadline", "0.5", "--target", nobody);

    assertThat(result.exit()).isEqualTo(1);
    assertThat(seen(result, "cluster")).startsWith("problem: no node answers: " + nobody);
  }

  @Test
  @Tag("integration")
  void firstContactUsesDefaultTimeout() {
    Cli.Result result = new Cli().run("doctor", "--json", "--target", Ports.reserveAddress());

    assertThat(seen(result, "cluster")).contains("no answer within 10000 ms");
  }

  @Test
  void unstartedNodeGetsLocalChecks() throws IOException {
    Path data = Files.createDirectory(directory.resolve("data"));
    String config = config("node-2", data, TestCluster.whole(directory, 3), "");

    Cli.Result result = new Cli().run("doctor", "--json", "--deadline", "1", "--config", config);

    assertThat(result.exit()).as(result.out()).isZero();
    assertThat(seen(result, "cluster")).startsWith("warning: no node answers");
    assertThat(seen(result, "data-directory")).startsWith("ok: ").contains("is empty");
    assertThat(seen(result, "disk-latency")).contains("writing and syncing 4 KiB takes");
    assertThat(seen(result, "ports")).contains("is free");
    assertThat(seen(result, "names")).isEqualTo("ok: this machine resolves 127.0.0.1");
    assertThat(data).isEmptyDirectory();
  }

  @Test
  void detectsDataDirectoryOfAnotherNode(TestCluster cluster, Cli cli) throws IOException {
    cli.wholeCluster();
    Path data = cluster.directory().resolve("node-1");

    Cli.Result right =
        new Cli().run("doctor", "--json", "--config", config("node-1", data, cluster, ""));
    Cli.Result wrong =
        new Cli().run("doctor", "--json", "--config", config("node-2", data, cluster, ""));

    assertThat(right.exit()).as(right.out()).isZero();
    assertThat(seen(right, "ports")).startsWith("ok: it is running here");
    assertThat(seen(right, "data-directory")).endsWith("holds this node's data");
    assertThat(wrong.exit()).isEqualTo(1);
    assertThat(seen(wrong, "data-directory"))
        .startsWith("problem: ")
        .endsWith("holds the data of node-1, but the configuration names node-2");
  }

  @Tag("integration")
  @Test
  void joiningNodeIsCheckedAgainstClusterToJoin(TestCluster cluster, Cli cli) throws IOException {
    cli.wholeCluster();
    DemoPorts free = ReservedPorts.forDemo();
    Path config =
        Files.writeString(
            directory.resolve("node-4.yaml"),
            "nodeId: node-4\ndataDirectory: %s\njoin: %s\nclientAddress: %s\npeerAddress: %s\n"
                .formatted(
                    directory,
                    cluster.address("node-1"),
                    free.clientAddress(0),
                    free.peerAddress(0)));

    Cli.Result result = new Cli().run("doctor", "--json", "--config", config.toString());

    assertThat(result.exit()).as(result.out()).isZero();
    assertThat(seen(result, "majority")).isEqualTo("ok: 3 of 3 members vote");
    assertThat(seen(result, "ports"))
        .isEqualTo("ok: listen: " + free.clientAddress(0) + " is free");
  }

  /** Puts the secret into events, environment variables, and valid and invalid configurations. */
  @Test
  void supportBundleContainsNoSecrets(TestCluster cluster, Cli cli) throws IOException {
    cli.wholeCluster();
    Path data = cluster.directory().resolve("node-1");
    String event = "append --source " + SECRET + " --type " + SECRET + " --tag " + SECRET;
    assertThat(cli.run((event + " --data \"" + SECRET + "\"").split(" ")).exit()).isZero();
    String tokens = "security:\n  gatewayTokens: " + SECRET + "\n";
    Map<String, String> whole =
        bundle(
            cli.with("VARVE_TOKEN", SECRET).with("AWS_SECRET_ACCESS_KEY", SECRET),
            config("node-1", data, cluster, "tuning:\n  readWorkers: 3\n"),
            0);

    assertThat(whole.keySet())
        .contains("findings.jsonl", "release.txt", "settings.txt", "threads.txt")
        .contains("nodes/node-1/metrics.txt", "nodes/node-2/ready.txt", "nodes/node-3/report.txt");
    assertThat(whole.get("settings.txt"))
        .contains("tuning.readWorkers: 3")
        .contains("{id: node-3, peerAddress: " + cluster.config("node-3").self().peerAddress());
    assertThat(whole.get("threads.txt")).contains("varve-");
    assertThat(whole.get("nodes/node-1/metrics.txt")).contains("varve_node_ready 1");
    assertThat(bundle(new Cli(), config("node-1", data, cluster, tokens), 1).get("settings.txt"))
        .contains("security.gatewayTokens: (left out)");

    for (String misplaced :
        new String[] {
          "tuning:\n  readWorkers: " + SECRET + "\n",
          "adminListen: http://me:" + SECRET + "@127.0.0.1:1\n",
          "password: " + SECRET + "\n",
          SECRET + ": 1\n",
          "tuning: " + SECRET + "\n",
          "limits: {" + SECRET + "\n",
        }) {
      bundle(new Cli(), config("node-1", data, cluster, misplaced), 1);
    }
    bundle(
        new Cli().with("VARVE_SECURITY_GATEWAY_TOKENS", SECRET).with("VARVE_" + SECRET, SECRET),
        config("node-1", data, cluster, ""),
        1);
  }

  @Test
  void supportBundleDoesNotOverwriteExistingFile(Cli cli) throws IOException {
    Path there = Files.writeString(directory.resolve("there.zip"), "mine");

    Cli.Result result = cli.run("doctor", "--bundle", there.toString());

    assertThat(result.exit()).isEqualTo(1);
    assertThat(result.err()).contains("there.zip exists; name another file");
    assertThat(there).hasContent("mine");
  }

  /** Creates a bundle, asserts that it omits the secret, and returns its entries by name. */
  private Map<String, String> bundle(Cli cli, String config, int exit) throws IOException {
    Path file = directory.resolve("bundle-" + System.nanoTime() + ".zip");
    Cli.Result result = cli.run("doctor", "--config", config, "--bundle", file.toString());
    assertThat(result.exit()).as(result.out()).isEqualTo(exit);
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file))).endsWith("---");
    Map<String, String> entries = new TreeMap<>();
    try (ZipFile zip = new ZipFile(file.toFile())) {
      for (ZipEntry entry : zip.stream().toList()) {
        entries.put(
            entry.getName(),
            new String(zip.getInputStream(entry).readAllBytes(), StandardCharsets.UTF_8));
      }
    }
    assertThat(entries).isNotEmpty();
    entries.forEach((name, text) -> assertThat(text).as(name).doesNotContainIgnoringCase(SECRET));
    return entries;
  }

  private String config(String nodeId, Path data, TestCluster cluster, String more)
      throws IOException {
    String members =
        cluster.config(nodeId).members().stream()
            .map(member ->
                "  - {id: %s, peerAddress: '%s', clientAddress: '%s'}%n"
                    .formatted(member.id(), member.peerAddress(), member.clientAddress()))
            .collect(Collectors.joining());
    Path file = directory.resolve("node-" + System.nanoTime() + ".yaml");
    return Files.writeString(
            file,
            "nodeId: " + nodeId + "\ndataDirectory: " + data + "\nmembers:\n" + members + more)
        .toString();
  }

  /** Returns the severity and message of a check's first finding. */
  private static String seen(Cli.Result result, String check) {
    JsonNode found =
        result.json().stream()
            .filter(one -> one.get("check").asString().equals(check))
            .findFirst()
            .orElseThrow(() -> new AssertionError("no " + check + " in " + result));
    return found.get("severity").asString() + ": " + found.get("seen").asString();
  }

  @Tag("integration")
  @Test
  void gatewayServesDoctorFindings(TestCluster cluster, Cli cli) throws Exception {
    cli.wholeCluster();
    GatewayConfig config =
        GatewayConfig.of(cluster.targets(), IdentityOptions.open()).toBuilder()
            .listen(Ports.awaitFree(0))
            .deadline(Duration.ofSeconds(20))
            .build();

    try (Gateway gateway = Gateway.start(config, ClusterDiagnosis.of(config))) {
      JsonNode served =
          new ObjectMapper().readTree(gateway.uri().resolve("/v1/doctor").toURL().openStream());

      assertThat(served.findValuesAsString("check"))
          .contains("leader", "majority", "groups", "disk-space");
    }
  }
}
