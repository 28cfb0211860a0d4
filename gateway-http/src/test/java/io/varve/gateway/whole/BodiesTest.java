package io.varve.gateway.whole;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.Event;
import io.varve.client.EventStream;
import io.varve.client.ReadOptions;
import io.varve.gateway.Gateway;
import io.varve.gateway.GatewayConfig;
import io.varve.gateway.endpoints.Http;
import io.varve.gateway.identity.Device;
import io.varve.gateway.identity.Grants;
import io.varve.gateway.identity.IdentityOptions;
import io.varve.testkit.EmbeddedVarve;
import io.varve.testkit.VarveTest;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that routes report unreadable request bodies consistently. */
@VarveTest
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class BodiesTest {
  private static final String APPEND = "/v1/events?source=s";
  private static final String JSON = "application/json";

  /** The maximum JSON nesting depth. */
  private static final int MAX_DEPTH = 1_000;

  private Gateway gateway;
  private Http http;

  @BeforeAll
  void startGateway(EmbeddedVarve varve, @TempDir Path directory) {
    IdentityOptions identity =
        IdentityOptions.keys(directory.resolve("keys.json")).toBuilder()
            .createSigningKeys(true)
            .selfRegistration(true)
            .defaultGrants(Grants.everything())
            .build();
    gateway = Gateway.start(GatewayConfig.of(List.of(varve.target()), identity));
    Http stranger = new Http(gateway.uri()).as("");
    http = stranger.as(WholeGatewayTest.token(stranger, new Device(), "varve"));
  }

  @AfterAll
  void stopGateway() {
    gateway.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"/v1/push", APPEND, "/v1/identity/challenge", "/v1/identity/token"})
  void mediaTypeAndEncodingErrorsAreConsistentAcrossRoutes(String route) throws IOException {
    byte[] json = "{}".getBytes(StandardCharsets.UTF_8);

    assertProblem(
        http.postAs(route, json), "415 UNSUPPORTED_MEDIA_TYPE Content-Type", "header is missing");
    assertProblem(
        http.postAs(route, json, "Content-Type", "nonsense"),
        "415 UNSUPPORTED_MEDIA_TYPE Content-Type",
        "is not a media type");
    assertProblem(
        http.postAs(route, gzip(json), "Content-Type", JSON, "Content-Encoding", "gzip"),
        "415 UNSUPPORTED_MEDIA_TYPE Content-Encoding",
        "compressed bodies are not supported (Content-Encoding: gzip)");
    assertProblem(
        http.post(route, "\ufeff{}"), "400 INVALID_ARGUMENT body", "byte-order mark", "EF BB BF");
    assertProblem(
        http.postAs(route, "\ufeff{}".getBytes(StandardCharsets.UTF_16LE), "Content-Type", JSON),
        "400 INVALID_ARGUMENT body",
        "UTF-16");
    assertProblem(
        http.postAs(route, "\ufeff{}".getBytes(StandardCharsets.UTF_16BE), "Content-Type", JSON),
        "400 INVALID_ARGUMENT body",
        "UTF-16");
    // The identity encoding is accepted, so the error is about a missing field.
    Http.Answer plain = http.post(route, "{}", "Content-Encoding", "identity");
    assertThat(plain.status()).isEqualTo(400);
    assertThat(plain.json().path("field").asString()).isIn("bufferId", "events", "publicKey");
  }

  /** By default, curl sends the form content type. */
  @Test
  void formContentTypeErrorSuggestsJson() {
    byte[] json = "{}".getBytes(StandardCharsets.UTF_8);
    String form = "application/x-www-form-urlencoded";

    for (String route : List.of("/v1/push", "/v1/identity/challenge", "/v1/identity/token")) {
      assertProblem(
          http.postAs(route, json, "Content-Type", form),
          "415 UNSUPPORTED_MEDIA_TYPE Content-Type",
          form,
          "send 'Content-Type: application/json'");
    }
    assertProblem(
        http.postAs(APPEND, json, "Content-Type", form),
        "400 INVALID_ARGUMENT type",
        form,
        "use 'Content-Type: application/json'");
    assertProblem(
        http.postAs("/v1/events", json, "Content-Type", form),
        "400 INVALID_ARGUMENT source",
        "use 'Content-Type: application/json'");
  }

  /** Readers would not know that the stored payload is compressed. */
  @Test
  void compressedRawPayloadIsRejected(EmbeddedVarve varve) throws IOException {
    Http.Answer answer =
        http.postAs(
            "/v1/events?source=packed&type=T",
            gzip(new byte[] {'x'}),
            "Content-Type",
            "text/plain",
            "Content-Encoding",
            "gzip");

    assertProblem(
        answer, "415 UNSUPPORTED_MEDIA_TYPE Content-Encoding", "send the body uncompressed");
    assertThat(answer.header("accept-encoding")).isEqualTo("identity");
    assertThat(http.postAs(APPEND, new byte[0]).header("accept-encoding")).isEmpty();
    assertThat(varve.client().version("packed")).isZero();
  }

  @Test
  void excessiveNestingErrorNamesFieldAndLimit(EmbeddedVarve varve) {
    // The body, the events array and the event add three levels.
    String atLimit = nested(MAX_DEPTH - 3);
    String overLimit = nested(MAX_DEPTH - 2);
    String append = "{\"events\":[{\"type\":\"A\"},{\"type\":\"T\",\"data\":%s}]}";
    String push =
        "{\"bufferId\":\"b\",\"events\":[{\"clientSeq\":1,\"source\":\"s\",\"type\":\"T\",\"data\":%s}]}";

    assertProblem(
        http.post(APPEND, append.formatted(overLimit)),
        "400 INVALID_ARGUMENT events[1].data",
        "nested too deep",
        "limit 1000 ");
    Http.Answer pushed = http.post("/v1/push", push.formatted(overLimit));
    assertProblem(pushed, "400 INVALID_ARGUMENT events[0].data", "limit 1000 ");
    assertThat(pushed.json().path("clientSeq").asLong()).isEqualTo(1);
    assertProblem(
        http.post("/v1/identity/challenge", "{\"publicKey\":{\"x\":" + nested(MAX_DEPTH) + "}}"),
        "400 INVALID_ARGUMENT publicKey.x[0]",
        "limit 1000 ");
    assertProblem(
        http.post("/v1/identity/token", nested(MAX_DEPTH + 1)),
        "400 INVALID_ARGUMENT body",
        "limit 1000 ");

    Http.Answer accepted = http.post("/v1/events?source=deep", append.formatted(atLimit));
    assertThat(accepted.status()).as(accepted.toString()).isEqualTo(200);
    try (EventStream events = varve.client().read(ReadOptions.ofSource("deep"))) {
      assertThat(events.stream().map(Event::data).toList().get(1).toUtf8()).isEqualTo(atLimit);
    }
  }

  private static void assertProblem(Http.Answer answer, String problem, String... detail) {
    assertThat(
            answer.status()
                + " "
                + answer.json().path("code").asString()
                + " "
                + answer.json().path("field").asString())
        .as(answer.toString())
        .isEqualTo(problem);
    assertThat(answer.json().path("detail").asString()).contains(detail);
  }

  private static String nested(int depth) {
    return "[".repeat(depth) + "]".repeat(depth);
  }

  private static byte[] gzip(byte[] bytes) throws IOException {
    ByteArrayOutputStream compressed = new ByteArrayOutputStream();
    try (GZIPOutputStream out = new GZIPOutputStream(compressed)) {
      out.write(bytes);
    }
    return compressed.toByteArray();
  }
}
