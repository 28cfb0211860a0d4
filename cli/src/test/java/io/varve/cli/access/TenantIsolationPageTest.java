package io.varve.cli.access;

import static io.varve.testing.Manual.snippet;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.RSASSASigner;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.RSAKey;
import com.nimbusds.jose.jwk.gen.RSAKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import com.sun.net.httpserver.HttpServer;
import io.varve.cli.Cli;
import io.varve.cli.PageCommands;
import io.varve.cli.command.GatewayHttp;
import io.varve.client.VarveClient;
import io.varve.testing.Eventually;
import io.varve.testing.Ports;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Shows both exposures under "Tenant isolation" in docs/security.md, and runs its set-up. */
@Tag("integration")
class TenantIsolationPageTest {
  private static final String IN_ACME = "?log=tenant-acme&logPrefix=tenant-";
  private static final List<String> BIRCH_METADATA =
      List.of(
          "tenant-birch", "birch-group", "birch-token", "mergers/", "MergerPlanned", "LogLimited");
  private static final HttpClient HTTP = GatewayHttp.client(Optional.empty());

  @TempDir static Path directory;
  private static SecuredNodes cluster;
  private static HttpServer issuer;
  private static String login;
  private static String acmeToken;
  private static String mailerToken;
  private static String gatewayToken;
  private static String defaultToken;

  private final List<Cli.Running> gateways = new ArrayList<>();

  @BeforeAll
  static void start() throws Exception {
    startIssuer();
    cluster = new SecuredNodes(directory);
    List<String> printed =
        new PageCommands(directory)
            .run(cluster.cli(), snippet("security-tenant-tokens"), line -> line + " --deadline 60");
    acmeToken = printed.get(1).strip();
    mailerToken = printed.get(2).strip();
    gatewayToken = printed.get(3).strip();
    defaultToken = cluster.administer("access create reader --rights read");

    Path schema = Files.writeString(directory.resolve("schema.json"), "{\"type\":\"object\"}");
    cluster.administer("schema add --log tenant-birch --type MergerPlanned " + schema);
    cluster.administer("rule set --log tenant-birch --prefix mergers/ --max-count 9 --yes");
    cluster.administer("log limit tenant-birch --bytes 1GiB");
    cluster.administer("group create birch-group --log tenant-birch");
    cluster.administer("access create birch-token --rights read --log tenant-birch");
    cluster.administer("append --log tenant-birch --source notes/1 --type BirchNote");
    cluster.administer("append --log tenant-acme --source notes/1 --type AcmeNote");
    // The audit log is written after the response.
    Eventually.holds(() -> cluster.administer("export").contains("birch-group"));
    try (VarveClient client = cluster.client(cluster.administrator).build()) {
      long head = client.head().position();
      Eventually.holds(
          () -> client.describe().members().stream().allMatch(member -> member.head() >= head));
    }
  }

  @AfterEach
  void stopGateways() throws Exception {
    for (Cli.Running gateway : gateways) {
      gateway.stop();
      gateway.result().get(1, TimeUnit.MINUTES);
    }
  }

  @AfterAll
  static void stop() {
    issuer.stop(0);
    cluster.close();
  }

  @Test
  void readersOfDefaultSeeOtherTenantsMetadata() throws Exception {
    String api = gateway(yaml -> wildcard(yaml, "read").replace("logs: tenant-{claim:org}", ""));

    assertThat(List.of(run(defaultToken, "read --json").out(), get(api + "events", 200)))
        .allSatisfy(seen -> assertThat(seen).contains(BIRCH_METADATA).doesNotContain("BirchNote"));
  }

  @Test
  void wildcardLoginTakesItsLogsDeliveriesFromWorkers() throws Exception {
    cluster.administer("group create taken --log-prefix tenant-");
    String group = gateway(yaml -> wildcard(yaml, "read|append")) + "groups/taken";

    post(group + "/answers" + IN_ACME, "{\"acknowledge\":[" + fetch(group) + "]}", 200);

    assertThat(consume("taken")).contains("BirchNote").doesNotContain("AcmeNote");
  }

  @Test
  void wildcardLoginParksSourcesAndWildcardReaderSeesTheError() throws Exception {
    cluster.administer("group create parked --log-prefix tenant- --attempts 1");
    String group = gateway(yaml -> wildcard(yaml, "read|append")) + "groups/parked";
    String readOnly = gateway(yaml -> wildcard(yaml, "read")) + "groups/parked";

    String refusal = "{\"refuse\":[{\"delivery\":" + fetch(group) + ",\"error\":\"no address\"}]}";
    post(group + "/answers" + IN_ACME, refusal, 200);

    assertThat(get(readOnly + IN_ACME, 200)).contains("no address");
    post(readOnly + "/fetch" + IN_ACME, "", 403);
    post(group + "/resume" + IN_ACME, "", 403);
    post(group + "/skip" + IN_ACME + "&source=notes/1&upToVersion=1", "", 403);
    assertThat(consume("parked")).contains("BirchNote").doesNotContain("AcmeNote");
  }

  @Test
  void documentedSetupAvoidsBothExposures() throws Exception {
    cluster.administer("group create safe --log-prefix tenant-");
    String api = gateway(yaml -> yaml);

    assertThat(run(acmeToken, "read --log tenant-acme").out()).contains("AcmeNote");
    assertThat(run(acmeToken, "read").err()).contains("is for the logs [tenant-acme]");
    assertThat(run(acmeToken, "log list").out()).contains("acme").doesNotContain("birch");
    assertThat(run(acmeToken, "group describe safe --log-prefix tenant-").err())
        .contains("lacks the right");

    assertThat(get(api + "events?log=tenant-acme&source=notes/1", 200)).contains("AcmeNote");
    assertThat(get(api + "logs", 200)).contains("acme").doesNotContain("birch");
    get(api + "events", 403);
    get(api + "events?source=_varve/schemas", 403);
    get(api + "groups/safe" + IN_ACME, 403);
    post(api + "groups/safe/fetch" + IN_ACME, "", 403);
    post(api + "groups/safe/answers" + IN_ACME, "{\"acknowledge\":[1]}", 403);

    assertThat(consume("safe")).contains("AcmeNote", "BirchNote");
  }

  private static String wildcard(String yaml, String grants) {
    return yaml.replaceAll("(" + grants + "): notes/", "$1: '*'");
  }

  private static Cli.Result run(String token, String command) throws IOException {
    return cluster.cli().with("VARVE_TOKEN", token).run((command + " --deadline 60").split(" "));
  }

  /** Returns the events that the page's worker receives from a group. */
  private static String consume(String group) throws IOException {

    String command = "group consume %s --log-prefix tenant- --until-idle --deadline 60 -- cat";
    Cli.Result result =
        cluster.cli().with("VARVE_TOKEN", mailerToken).run(command.formatted(group).split(" "));
    assertThat(result.exit()).as(result.toString()).isZero();
    return result.out();
  }

  /** Returns the number of the only delivery that the login can fetch. */
  private static long fetch(String group) throws Exception {
    JsonNode deliveries =
        Cli.json(post(group + "/fetch" + IN_ACME + "&wait=60&limit=9", "", 200)).get("deliveries");
    assertThat(deliveries.findValuesAsString("type")).containsExactly("AcmeNote");
    return deliveries.get(0).get("delivery").asLong();
  }

  /** Starts a gateway with a variant of docs/logs.md's configuration, and returns its API root. */
  private String gateway(UnaryOperator<String> change) throws IOException {
    String yaml =
        change
            .apply(snippet("logs-gateway-config"))
            .replaceAll("issuer: .*", "issuer: " + issuerUrl() + "\n      jwksUri: " + issuerUrl());
    Path file = Files.writeString(directory.resolve("gateway.yaml"), yaml);
    String address = Ports.reserveAddress();
    Path secrets = cluster.secrets.resolve("gateway");
    Cli.Running gateway =
        new Cli()
            .with("VARVE_LISTEN", address)
            .with("VARVE_TARGETS", cluster.nodes.addresses())
            .with("VARVE_IDENTITY_SIGNING_KEYS", secrets + "/keys.json")
            .with("VARVE_CLUSTER_CERTIFICATE_CHAIN", secrets + "/tls.crt")
            .with("VARVE_CLUSTER_PRIVATE_KEY", secrets + "/tls.key")
            .with("VARVE_CLUSTER_TRUSTED_CERTIFICATES", secrets + "/ca.crt")
            .with("VARVE_CLUSTER_TOKEN", gatewayToken)
            .start("gateway", "--config", file.toString());
    gateways.add(gateway);
    Eventually.holds(() -> gateway.out().startsWith("ready ") || gateway.result().isDone());
    assertThat(gateway.result()).as(gateway::err).isNotDone();
    String api = "http://" + address + "/v1/";
    Eventually.holds(() -> send("GET", api + "logs", "").statusCode() == 200);
    return api;
  }

  private static String get(String uri, int status) throws Exception {
    return body(send("GET", uri, ""), status);
  }

  private static String post(String uri, String json, int status) throws Exception {
    return body(send("POST", uri, json), status);
  }

  private static String body(HttpResponse<String> response, int status) {
    assertThat(response.statusCode()).as("%s: %s", response, response.body()).isEqualTo(status);
    return response.body();
  }

  private static HttpResponse<String> send(String method, String uri, String json)
      throws Exception {
    return HTTP.send(
        HttpRequest.newBuilder(URI.create(uri))
            .header("Authorization", "Bearer " + login)
            .header("Content-Type", "application/json")
            .method(method, HttpRequest.BodyPublishers.ofString(json))
            .build(),
        HttpResponse.BodyHandlers.ofString());
  }

  /** Serves a signing key, and logs in a user of the tenant acme. */
  private static void startIssuer() throws Exception {
    RSAKey key = new RSAKeyGenerator(2048).keyID("k").generate();
    byte[] keys = new JWKSet(key).toString().getBytes(UTF_8);
    issuer = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    issuer.createContext(
        "/",
        exchange -> {
          exchange.sendResponseHeaders(200, keys.length);
          exchange.getResponseBody().write(keys);
          exchange.close();
        });
    issuer.start();
    SignedJWT token =
        new SignedJWT(
            new JWSHeader.Builder(JWSAlgorithm.RS256).keyID("k").build(),
            new JWTClaimsSet.Builder()
                .issuer(issuerUrl())
                .audience("notes")
                .subject("alice")
                .claim("org", "acme")
                .claim("exp", Instant.now().getEpochSecond() + 3_600)
                .build());
    token.sign(new RSASSASigner(key));
    login = token.serialize();
  }

  private static String issuerUrl() {
    return "http://localhost:" + issuer.getAddress().getPort() + "/login";
  }
}
