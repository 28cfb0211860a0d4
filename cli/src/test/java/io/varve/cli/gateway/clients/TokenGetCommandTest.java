package io.varve.cli.gateway.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.cli.SharedCluster;
import io.varve.gateway.Gateway;
import io.varve.gateway.GatewayConfig;
import io.varve.gateway.TlsFiles;
import io.varve.gateway.identity.Grants;
import io.varve.gateway.identity.IdentityOptions;
import io.varve.testing.Eventually;
import io.varve.testing.Ports;
import io.varve.testing.SelfSigned;
import io.varve.testing.nodes.TestCluster;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Tests {@code varve token get} against real gateways. */
@ExtendWith(SharedCluster.class)
@Tag("integration")
class TokenGetCommandTest {

  @TempDir Path directory;

  private Cli cli = new Cli();

  @BeforeEach
  void setHome(Cli shared) {
    cli = shared.with("HOME", directory.toString());
  }

  @Test
  void issuedTokenIsAcceptedAndClientKeyIsReused(TestCluster cluster) throws Exception {
    try (Gateway gateway = gateway(cluster, keys(true))) {
      Cli.Result first = get(gateway);
      JsonNode second = get(gateway, "--json").onlyJson();

      Path key = directory.resolve(".varve/client-keys/localhost-" + gateway.port() + ".json");
      assertThat(first.exit()).as(first.err()).isZero();
      assertThat(first.lines()).hasSize(1);
      assertThat(first.err())
          .isEqualTo(
              "varve: created the key of client "
                  + second.get("clientId").asString()
                  + ", "
                  + key
                  + System.lineSeparator());
      assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(key)))
          .isEqualTo("rw-------");
      assertThat(
              PosixFilePermissions.toString(
                  Files.getPosixFilePermissions(directory.resolve(".varve/client-keys"))))
          .isEqualTo("rwx------");
      assertThat(second.get("outcome").asString()).isEqualTo("issued");
      assertThat(second.at("/grants/read/0").asString()).isEqualTo("*");
      assertThat(status(gateway, first.lines().get(0))).isEqualTo(200);
      assertThat(status(gateway, second.get("token").asString())).isEqualTo(200);
      assertThat(status(gateway, "any")).isEqualTo(401);

      Files.setPosixFilePermissions(key, PosixFilePermissions.fromString("rw-r--r--"));
      assertThat(get(gateway).err()).contains("every user of this machine can read", "chmod 600");
    }
  }

  /** Separate keys prevent one gateway from reusing a client's credentials at another. */
  @Test
  void usesSeparateKeyPerGatewayUnlessKeyFileIsGiven(TestCluster cluster) {
    try (Gateway one = gateway(cluster, keys(true));
        Gateway other = gateway(cluster, keys(true))) {
      String file = directory.resolve("keys/till-3.json").toString();

      assertThat(clientId(get(one, "--json"))).isNotEqualTo(clientId(get(other, "--json")));
      assertThat(clientId(get(one, "--json", "--key", file)))
          .isEqualTo(clientId(get(other, "--json", "--key", file)));
    }
  }

  @Test
  void printsRegisterCommandIfSelfRegistrationIsDisabled(TestCluster cluster) throws Exception {
    try (Gateway gateway = gateway(cluster, keys(false))) {
      Cli.Result unknown = get(gateway);

      assertThat(unknown.exit()).isEqualTo(1);
      assertThat(unknown.out()).isEmpty();
      assertThat(unknown.err()).contains("403 CLIENT_UNKNOWN");
      Matcher command =
          Pattern.compile("varve token register --public-key '(.+)'").matcher(unknown.err());
      assertThat(command.find()).isTrue();
      assertThat(cli.run("token", "register", "--public-key", command.group(1)).exit()).isZero();
      Eventually.holds(() -> get(gateway).exit() == 0);
      assertThat(status(gateway, get(gateway).lines().get(0))).isEqualTo(200);
    }
  }

  /** Scripts need no special case for an open gateway. */
  @Test
  void openGatewayAcceptsPrintedToken(TestCluster cluster) throws Exception {
    try (Gateway gateway = gateway(cluster, IdentityOptions.open())) {
      Cli.Result result = get(gateway);

      assertThat(result.exit()).isZero();
      assertThat(result.err()).contains("this gateway is open");
      assertThat(status(gateway, result.lines().get(0))).isEqualTo(200);
      assertThat(directory.resolve(".varve")).doesNotExist();
    }
  }

  @Test
  void tlsGatewayIsTrustedOnlyWithItsCa(TestCluster cluster) throws Exception {
    SelfSigned server = SelfSigned.make(directory, "server", "DNS:localhost");
    Path chain = server.certificate();
    GatewayConfig config =
        config(cluster, keys(true)).toBuilder().tls(new TlsFiles(chain, server.key())).build();
    try (Gateway gateway = Gateway.start(config)) {
      assertThat(gateway.uri().getScheme()).isEqualTo("https");
      Cli.Result stranger = get(gateway);
      assertThat(stranger.exit()).isEqualTo(4);
      assertThat(stranger.err()).contains("unable to find valid certification path");

      Cli.Result trusted = get(gateway, "--tls-ca", chain.toString());
      assertThat(trusted.exit()).as(trusted.err()).isZero();
      Cli.Result noCertificate = get(gateway, "--tls-ca", server.key().toString());
      assertThat(noCertificate.exit()).isEqualTo(2);
      assertThat(noCertificate.err()).contains("--tls-ca");
    }
  }

  @Test
  void unreachableGatewayAndInvalidKeyFileAreReported(TestCluster cluster) throws Exception {
    int nobody = Ports.reserve();
    Cli.Result nothing = cli.run("token", "get", "--http", "http://127.0.0.1:" + nobody);
    assertThat(nothing.exit()).isEqualTo(4);
    assertThat(nothing.err()).contains("cannot reach a gateway at http://127.0.0.1:" + nobody);
    assertThat(cli.run("token", "get", "--http", "127.0.0.1:4709").exit()).isEqualTo(2);

    try (Gateway gateway = gateway(cluster, keys(true))) {
      Path file = Files.writeString(directory.resolve("other.json"), "{\"kty\":\"RSA\"}");
      Cli.Result other = get(gateway, "--key", file.toString());
      assertThat(other.exit()).isEqualTo(1);
      assertThat(other.err()).contains(file + ": ").contains("'d' is missing").contains("--key");
      assertThat(file).hasContent("{\"kty\":\"RSA\"}");
    }
  }

  private Cli.Result get(Gateway gateway, String... more) {
    List<String> arguments =
        new ArrayList<>(List.of("token", "get", "--http", gateway.uri().toString()));
    arguments.addAll(List.of(more));
    return cli.run(arguments.toArray(String[]::new));
  }

  private static String clientId(Cli.Result result) {
    return result.onlyJson().get("clientId").asString();
  }

  private IdentityOptions keys(boolean selfRegistration) {
    return IdentityOptions.keys(directory.resolve("signing-keys.json")).toBuilder()
        .createSigningKeys(true)
        .selfRegistration(selfRegistration)
        .defaultGrants(Grants.everything())
        .build();
  }

  private static Gateway gateway(TestCluster cluster, IdentityOptions identity) {
    return Gateway.start(config(cluster, identity));
  }

  private static GatewayConfig config(TestCluster cluster, IdentityOptions identity) {
    return GatewayConfig.of(cluster.targets(), identity).toBuilder()
        .drain(Duration.ofSeconds(1))
        .build();
  }

  private static int status(Gateway gateway, String token) throws Exception {
    URI head = gateway.uri().resolve("/v1/head");
    return HttpClient.newHttpClient()
        .send(
            HttpRequest.newBuilder(head).header("Authorization", "Bearer " + token).build(),
            BodyHandlers.discarding())
        .statusCode();
  }
}
