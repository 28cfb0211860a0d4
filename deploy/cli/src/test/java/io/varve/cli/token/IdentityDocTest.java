package io.varve.cli.token;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.varve.cli.Cli;
import io.varve.cli.DocumentedCommands;
import io.varve.cli.SharedCluster;
import io.varve.node.security.GatewayTokens;
import io.varve.testing.Checkout;
import io.varve.testing.Markdown;
import io.varve.testing.nodes.TestCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Runs the examples of docs/identity.md. */
@ExtendWith(SharedCluster.class)
@Tag("system")
class IdentityDocTest {
  private static final Path PAGE = Checkout.file("docs/identity.md");
  private static final String CLIENT = "oKIywvGUpTVTyxMQ3bwIIeQUudfr_CkLMjCE19ECD-U";

  @TempDir Path directory;

  @Test
  void documentedCommandsWork(TestCluster cluster, Cli cli) throws Exception {
    DocumentedCommands commands = new DocumentedCommands(directory);
    Map<String, String> environment = Map.of("VARVE_TARGET", cluster.target());
    // A key pair that RFC 7515 publishes: it protects nothing.
    List<String> keys = Markdown.blocks(PAGE, "json");
    Files.writeString(directory.resolve("till-3.jwk"), keys.get(0));
    List<String> scripts = Markdown.blocks(PAGE, "sh");
    assertThat(scripts).hasSize(6);

    assertThat(commands.run(scripts.get(0), environment)).startsWith("made key ");
    assertThat(commands.run(scripts.get(1), environment))
        .startsWith("added key ")
        .contains("which has 2 keys");

    assertThat(commands.run(scripts.get(2), environment))
        .contains("registered client " + CLIENT + " (till-3)")
        .contains("granted client " + CLIENT + " (till-3): reads shop/")
        .contains(CLIENT + "  reads shop/");

    assertThat(commands.run(scripts.get(3), environment))
        .contains("revoked client " + CLIENT)
        .contains("revoked token ");
    JsonNode record = record(cli);
    assertThat(record.get("status").asText()).isEqualTo("revoked");
    // The documented record equals the stored one, except for the time.
    assertThat(withoutTime(record)).isEqualTo(withoutTime(Cli.json(keys.get(1))));

    assertThat(commands.run(scripts.get(5), environment))
        .contains("ClientRegistered", "GrantsChanged", "ClientRevoked", "TokenRevoked");

    String token = commands.run(scripts.get(4), environment).strip();
    assertThat(GatewayTokens.of(List.of(token)).include(token)).isTrue();
  }

  @Test
  void webApplicationExampleRegistersBrowserKey(TestCluster cluster) throws Exception {
    Map<String, String> environment =
        Map.of(
            "VARVE_TARGET",
            cluster.target(),
            "KEY",
            Markdown.blocks(PAGE, "json").get(0),
            "APP_USER",
            "ada");
    Path page = Checkout.file("docs/web-application.md");

    assertThat(
            new DocumentedCommands(directory).run(Markdown.blocks(page, "sh").get(0), environment))
        .contains(
            "registered client " + CLIENT + " (ada): reads lists/ada/, appends to lists/ada/");
  }

  private static JsonNode withoutTime(JsonNode record) {
    assertThat(((ObjectNode) record).remove("registered")).isNotNull();
    return record;
  }

  private static JsonNode record(Cli cli) {
    return cli.run("latest", "_varve/identity", "--prefix", "client/" + CLIENT, "--json")
        .json()
        .get(0)
        .get("data");
  }
}
