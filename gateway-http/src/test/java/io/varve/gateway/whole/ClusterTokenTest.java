package io.varve.gateway.whole;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.client.AppendRequest;
import io.varve.client.Event;
import io.varve.client.EventStream;
import io.varve.client.NewEvent;
import io.varve.client.Origin;
import io.varve.client.PermissionDeniedException;
import io.varve.client.ReadOptions;
import io.varve.client.Share;
import io.varve.client.VarveClient;
import io.varve.gateway.Gateway;
import io.varve.gateway.GatewayConfig;
import io.varve.gateway.endpoints.Http;
import io.varve.gateway.identity.Device;
import io.varve.gateway.identity.Grants;
import io.varve.gateway.identity.IdentityOptions;
import io.varve.node.security.GatewayTokens;
import io.varve.testing.nodes.TestCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that gateway tokens prevent callers from bypassing the gateway to write as a client. */
@Timeout(120)
@Tag("integration")
class ClusterTokenTest {
  private static final String TOKEN = "cluster-0123456789abcdef01234567";

  @TempDir private Path directory;
  private TestCluster node;
  private VarveClient service;
  private final Device device = new Device();

  @BeforeEach
  void start() throws IOException {
    node =
        TestCluster.whole(
                directory,
                1,
                config -> config.apiBuilder().gateways(GatewayTokens.of(List.of(TOKEN))))
            .start();
    service = VarveClient.builder().target(node.target()).deadline(Duration.ofSeconds(60)).build();
    service.head(); // Wait for the node, because the gateway's deadline is shorter.
  }

  @AfterEach
  void stop() {
    service.close();
    node.close();
  }

  private GatewayConfig config() {
    List<String> own = List.of("clients/{client}/");
    return GatewayConfig.of(
            node.targets(),
            IdentityOptions.keys(directory.resolve("keys.json")).toBuilder()
                .createSigningKeys(true)
                .selfRegistration(true)
                .defaultGrants(new Grants(own, own))
                .build())
        .toBuilder()
        .deadline(Duration.ofSeconds(20))
        .build();
  }

  @Test
  void appendWithOriginRequiresGatewayToken() {
    String source = "clients/" + device.clientId() + "/notes";
    String run = WholeGatewayTest.run("buffer", 1, source, "");
    try (Gateway gateway = Gateway.start(config().toBuilder().clusterToken(TOKEN).build())) {
      Http http = new Http(gateway.uri()).as("");
      Http asDevice = http.as(WholeGatewayTest.token(http, device));
      Http.Answer pushed = asDevice.post("/v1/push", run);
      assertThat(pushed.status()).as(pushed.toString()).isEqualTo(200);
    }

    AppendRequest forged =
        AppendRequest.builder()
            .events(NewEvent.builder(source, "Forged").data("{}").build())
            .origin(Origin.of(device.clientId(), "buffer", 2))
            .build();
    assertThatThrownBy(() -> service.append(forged))
        .isInstanceOf(PermissionDeniedException.class)
        .hasMessageContaining("append.origin")
        .hasMessageContaining("only gateways may");
    try (EventStream committed = service.read(ReadOptions.ofSource(source))) {
      assertThat(committed.stream()).extracting(Event::type).containsExactly("Painted");
    }
  }

  @Test
  void sharingNeedsAGatewayToken() {
    AppendRequest request = AppendRequest.builder().share(Share.with("ada").read("p/")).build();
    assertThatThrownBy(() -> service.append(request))
        .isInstanceOf(PermissionDeniedException.class)
        .hasMessageContaining("append.shares[0]");
  }

  /** The client is not at fault, so it gets a server error and keeps retrying. */
  @Test
  void gatewayWithoutClusterTokenReturns500() {
    try (Gateway gateway = Gateway.start(config())) {
      Http http = new Http(gateway.uri()).as("");
      Http.Answer token =
          WholeGatewayTest.exchange(
              http, device, WholeGatewayTest.challenge(http, device), WholeGatewayTest.AUDIENCE);
      assertThat(token.status()).as(token.toString()).isEqualTo(500);
      assertThat(token.json().path("code").asString()).isEqualTo("INTERNAL");
      assertThat(token.json().path("detail").asString())
          .isEqualTo("internal error; see the gateway's log");
    }
    assertThat(service.head().position()).isZero();
  }
}
