package io.varve.cli.cluster;

import static io.varve.testing.Manual.snippet;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.cli.ReservedPorts;
import io.varve.demo.DemoPorts;
import io.varve.testing.Eventually;
import io.varve.testing.nodes.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Runs the examples of docs/membership.md on a local cluster. */
@Timeout(180)
@Tag("integration")
class MembershipPageTest {

  @TempDir Path directory;
  private final List<Cli.Running> nodes = new ArrayList<>();

  /** Maps the page's addresses to local ones. */
  private final Map<String, String> addresses = new HashMap<>();

  private TestCluster cluster;

  @BeforeEach
  void start() {
    cluster = TestCluster.whole(directory.resolve("data"), 3).start().awaitReady();
    addresses.put("10.0.0.1:4520", cluster.address("node-1"));
    DemoPorts free = ReservedPorts.forDemo();
    for (int node = 4; node <= 6; node++) {
      addresses.put("10.0.0." + node + ":4520", free.clientAddress(node - 4));
      addresses.put("10.0.0." + node + ":4521", free.peerAddress(node - 4));
    }
  }

  @AfterEach
  void stop() {
    nodes.forEach(Cli.Running::stop);
    nodes.forEach(node -> node.result().join());
    cluster.close();
  }

  private Cli cli() {
    return new Cli().with("VARVE_TARGET", cluster.target());
  }

  private String withLocalAddresses(String text) {
    String local = text;
    for (Map.Entry<String, String> address : addresses.entrySet()) {
      local = local.replace(address.getKey(), address.getValue());
    }
    // The test must connect only to this machine.
    assertThat(local).doesNotContain("10.0.0.");
    return local;
  }

  private String[] command(String block) {
    String line = block.strip();
    assertThat(line).startsWith("varve ").doesNotContain("\n");
    return withLocalAddresses(line).substring("varve ".length()).split(" ");
  }

  private Cli.Result run(String block) {
    Cli.Result result = cli().run(command(block));
    assertThat(result.exit()).as(result.err()).isZero();
    return result;
  }

  /** Starts the page's new node, or one like it. */
  private void startNode(String id) throws IOException {
    String yaml =
        snippet("membership-config")
            .replace("node-4", id)
            .replace("10.0.0.4", "10.0.0." + id.substring("node-".length()))
            .replace("/var/lib/varve", directory.resolve(id).toString());
    Path file = Files.writeString(directory.resolve(id + ".yaml"), withLocalAddresses(yaml));
    String[] command = command(snippet("membership-start"));
    assertThat(command).containsExactly("node", "--config", "node-4.yaml");
    command[2] = file.toString();
    Cli.Running node = new Cli().steady().start(command);
    nodes.add(node);
    Eventually.holds(() -> id + " to be ready: " + node.err(), () -> node.out().contains("ready"));
  }

  private Map<String, String> roles() {
    Map<String, String> roles = new HashMap<>();
    for (JsonNode member : cli().run("cluster", "describe", "--json").onlyJson().get("members")) {
      roles.put(member.get("id").asString(), member.get("role").asString());
    }
    return roles;
  }

  private void awaitMembers(String... ids) {
    Eventually.holds(
        () -> "the members to be " + List.of(ids) + ", not " + roles(),
        () -> roles().keySet().equals(java.util.Set.of(ids)));
  }

  @Test
  void documentedMembershipChangesWork() throws IOException {
    startNode("node-4");
    awaitMembers("node-1", "node-2", "node-3", "node-4");
    assertThat(run(snippet("membership-remove")).out()).isEqualTo("removed node-4\n");
    awaitMembers("node-1", "node-2", "node-3");

    startNode("node-5");
    assertThat(run(snippet("membership-replace")).out()).isEqualTo("replaced node-3 by node-5\n");
    awaitMembers("node-1", "node-2", "node-5");
    // The command is idempotent, so it can be retried after a lost response.
    assertThat(run(snippet("membership-replace")).out()).isEqualTo("replaced node-3 by node-5\n");

    String leader =
        cli().run("cluster", "describe", "--json").onlyJson().get("leaderId").asString();
    assertThat(run(snippet("membership-transfer")).out())
        .endsWith(" leads\n")
        .isNotEqualTo(leader + " leads\n");

    assertThat(run(snippet("membership-listener")).out()).isEqualTo("added node-6\n");
    startNode("node-6");
    assertThat(roles()).containsEntry("node-6", "listener");
    assertThat(cli().run("cluster", "promote", "node-6").exit()).isZero();
    Eventually.holds("node-6 to vote", () -> roles().get("node-6").equals("follower"));
  }

  /** The log records the membership, which an import must not carry into another cluster. */
  @Test
  void appendAndImportCannotWriteMembershipRecords() {
    String copy =
        """
        {"source":"_varve/members","type":"MemberRemoved","key":"node-3","data":{}}
        {"source":"_varve/restores","type":"LogRestored","data":{}}
        {"source":"s","type":"T"}
        """;

    Cli.Result appended =
        cli().run("append", "--source", "_varve/members", "--type", "MemberRemoved", "--json");
    JsonNode imported = cli().input(copy).run("import", "--as", "copy", "--json").onlyJson();

    assertThat(appended.exit()).isEqualTo(1);
    assertThat(appended.onlyJson().get("code").asString()).isEqualTo("PERMISSION_DENIED");
    assertThat(imported.get("events").asInt()).isEqualTo(1);
    assertThat(cli().run("source", "_varve/members", "--json").onlyJson().get("version").asInt())
        .isZero();
    assertThat(roles()).containsOnlyKeys("node-1", "node-2", "node-3");
  }

  @Test
  void invalidMembershipChangesAreRejectedWithReason() {
    Cli.Result unknown = cli().run("cluster", "remove", "node-9", "--json");
    assertThat(unknown.exit()).isEqualTo(1);
    assertThat(unknown.onlyJson().get("code").asString()).isEqualTo("FAILED_PRECONDITION");
    assertThat(unknown.err())
        .isEqualTo("varve: there is no member node-9; the members are [node-1, node-2, node-3]\n");

    Cli.Result expected =
        cli().run("cluster", "remove", "node-3", "--expect", "node-1,node-3", "--json");
    assertThat(expected.exit()).isEqualTo(1);
    assertThat(expected.err())
        .contains(
            "the members are [node-1, node-2, node-3], not [node-1, node-3] as the caller expects");

    Cli.Result address = cli().run("cluster", "add", "node-4", "--peer-address", "here", "--json");
    assertThat(address.exit()).isEqualTo(1);
    assertThat(address.onlyJson().get("field").asString()).isEqualTo("peer_address");

    assertThat(cli().run("cluster", "replace", "node-9", "node-4").err())
        .contains("there is no member node-9");
    assertThat(cli().run("cluster", "replace", "node-3", "node-3").exit()).isEqualTo(2);
    assertThat(roles()).containsOnlyKeys("node-1", "node-2", "node-3");
  }
}
