package io.varve.gateway.endpoints;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.gateway.Gateway;
import io.varve.gateway.GatewayConfig;
import io.varve.gateway.identity.Device;
import io.varve.gateway.identity.Grants;
import io.varve.gateway.identity.IdentityOptions;
import io.varve.testkit.EmbeddedVarve;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks the identity and stream routes against the OpenAPI specification. */
class WholeGatewayOpenApiTest {
  private final OpenApi api = OpenApi.ofClassPath();
  private final Set<String> exercised = new TreeSet<>();

  @TempDir Path directory;

  @Test
  void identityAndStreamResponsesMatchSpec() throws Exception {
    Device device = new Device();
    IdentityOptions identity =
        IdentityOptions.keys(directory.resolve("keys.json")).toBuilder()
            .createSigningKeys(true)
            .selfRegistration(true)
            .administrators(Set.of(device.clientId()))
            .defaultGrants(new Grants(List.of("mine/"), List.of("mine/")).allowingAny())
            .build();
    try (EmbeddedVarve varve = EmbeddedVarve.start();
        Gateway gateway = Gateway.start(GatewayConfig.of(List.of(varve.target()), identity))) {
      Http anonymous =
          new Http(gateway.uri())
              .as("")
              .watched(answer -> {
                api.assertDocumented(answer);
                api.operationOf(answer.method(), answer.path()).ifPresent(exercised::add);
              });

      assertThat(anonymous.get("/v1/identity").status()).isEqualTo(200);
      assertThat(anonymous.get("/v1/identity?x=1").status()).isEqualTo(400);
      assertThat(anonymous.post("/v1/identity/challenge", "{}").status()).isEqualTo(400);
      assertThat(anonymous.post("/v1/identity/token", "{}").status()).isEqualTo(400);
      assertThat(anonymous.post("/v1/identity/renew", "{\"token\":\"x\"}").status()).isEqualTo(401);
      assertThat(anonymous.postAs("/v1/identity/challenge", new byte[] {'x'}).status())
          .isEqualTo(415);
      assertThat(anonymous.post("/v1/identity/challenge", " ".repeat(20_000) + "{}").status())
          .isEqualTo(413);
      Http.Answer challenged = anonymous.post("/v1/identity/challenge", device.challengeRequest());
      assertThat(challenged.status()).as(challenged.toString()).isEqualTo(200);
      String challenge = challenged.json().get("challenge").asString();
      String exchange =
          device.cookieRequest(challenged.json().get("audience").asString(), challenge);
      Http.Answer issued = anonymous.post("/v1/identity/token", exchange);
      assertThat(issued.status()).as(issued.toString()).isEqualTo(200);
      assertThat(anonymous.post("/v1/identity/token", exchange).status())
          .as("replayed")
          .isEqualTo(401);
      Http client = anonymous.as(issued.json().get("token").asString());
      assertThat(client.get("/v1/identity").json().get("clientId").asString())
          .isEqualTo(device.clientId());

      assertThat(anonymous.get("/v1/stream?source=mine%2Fx").status()).isEqualTo(401);
      assertThat(client.get("/v1/stream?source=theirs").status()).isEqualTo(403);
      assertThat(client.get("/v1/stream?source=mine%2Fx&after=x").status()).isEqualTo(400);
      String grant = "/v1/identity/grant?clientId=" + device.clientId();
      assertThat(client.post(grant, "{\"read\":[\"mine/\"],\"append\":[]}").status())
          .isEqualTo(204);
      assertThat(client.post(grant, "{\"read\":[\"\"]}").status()).isEqualTo(400);
      assertThat(client.post(grant, "{\"read\":[\"mine/7\"],\"append\":[]}").text())
          .contains("mine/70");
      assertThat(client.post("/v1/identity/revoke?clientId=nobody", "").status()).isEqualTo(400);
      // The log identity does not match, so the stream sends a reset and ends.
      Http.Answer reset =
          client.get("/v1/stream?source=mine%2Fx&logIdentity=00000000-0000-0000-0000-000000000001");
      assertThat(reset.status()).isEqualTo(200);
      assertThat(reset.text()).contains("event: hello\n").contains("event: reset\n");

      assertThat(client.send("DELETE", "/v1/identity/token", Optional.empty()).status())
          .isEqualTo(204);
      assertThat(client.get("/v1/stream?source=mine%2Fx").status()).isEqualTo(401);
      assertThat(anonymous.send("DELETE", "/v1/identity/token", Optional.empty()).status())
          .isEqualTo(401);
    }
    assertThat(exercised)
        .containsAll(
            api.operations().stream()
                .filter(one -> one.contains("/v1/identity") || one.contains("/v1/stream"))
                .toList());
  }
}
