package io.varve.cli.gateway.clients;

import static io.varve.testing.Manual.snippet;
import static org.assertj.core.api.Assertions.assertThat;

import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import io.varve.cli.Cli;
import io.varve.cli.DocumentedCommands;
import io.varve.cli.SharedCluster;
import io.varve.testing.nodes.TestCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** Runs the examples of docs/identity.md. */
@ExtendWith(SharedCluster.class)
@Tag("system")
class IdentityDocTest {
  private static final String CLIENT = "oKIywvGUpTVTyxMQ3bwIIeQUudfr_CkLMjCE19ECD-U";

  @TempDir Path directory;

  @Test
  void documentedCommandsWork(TestCluster cluster, Cli cli) throws Exception {
    DocumentedCommands commands = new DocumentedCommands(directory);
    Map<String, String> environment = Map.of("VARVE_TARGET", cluster.target());
    // A key pair that RFC 7515 publishes: it protects nothing.
    Files.writeString(directory.resolve("till-3.jwk"), snippet("identity-public-key"));

    assertThat(commands.run(snippet("identity-keygen"), environment)).startsWith("made key ");
    assertThat(commands.run(snippet("identity-add-key"), environment))
        .startsWith("added key ")
        .contains("which has 2 keys");

    assertThat(commands.run(snippet("identity-register"), environment))
        .contains("registered client " + CLIENT + " (till-3)")
        .contains("granted client " + CLIENT + " (till-3): reads shop/")
        .contains(CLIENT + "  reads shop/");

    assertThat(commands.run(snippet("identity-revoke"), environment))
        .contains("revoked client " + CLIENT)
        .contains("revoked token ");
    JsonNode record = record(cli);
    assertThat(record.get("status").asString()).isEqualTo("revoked");
    // The documented record equals the stored one, except for the time.
    assertThat(withoutTime(record)).isEqualTo(withoutTime(Cli.json(snippet("identity-record"))));

    assertThat(commands.run(snippet("identity-read-records"), environment))
        .contains("ClientRegistered", "GrantsChanged", "ClientRevoked", "TokenRevoked");
  }

  @Test
  void webApplicationExampleRegistersBrowserKey(TestCluster cluster) throws Exception {
    ECKey key = new ECKeyGenerator(Curve.P_256).generate().toPublicJWK();
    Map<String, String> environment =
        Map.of("VARVE_TARGET", cluster.target(), "KEY", key.toJSONString(), "APP_USER", "ada");

    assertThat(new DocumentedCommands(directory).run(snippet("web-register"), environment))
        .contains(
            "registered client "
                + key.computeThumbprint()
                + " (ada): reads lists/ada/, appends to lists/ada/");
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
