package io.varve.cli.gateway;

import io.varve.client.internal.json.Json;
import io.varve.gateway.identity.ClientKeyPair;
import io.varve.gateway.identity.Grants;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import tools.jackson.databind.JsonNode;

/** A client for a gateway's identity endpoints. Thread-safe. */
public final class GatewayIdentity {
  private final HttpClient http;
  private final URI gateway;
  private final Duration deadline;

  /**
   * Creates a client.
   *
   * @param gateway the URL, without a path
   * @param deadline timeout per request
   */
  public GatewayIdentity(HttpClient http, URI gateway, Duration deadline) {
    this.http = http;
    this.gateway = gateway;
    this.deadline = deadline;
  }

  /**
   * Whether the gateway requires client keys. In open mode it accepts any token, or none.
   *
   * @throws GatewayCallException if the server is unreachable or not a gateway
   */
  public boolean asksForKeys() throws InterruptedException {
    HttpRequest request =
        HttpRequest.newBuilder(gateway.resolve("/v1/identity")).timeout(deadline).build();
    HttpResponse<String> answer;
    try {
      answer = http.send(request, HttpResponse.BodyHandlers.ofString());
    } catch (IOException e) {
      throw GatewayCallException.unavailable(
          "cannot reach a gateway at " + gateway + ": " + GatewayResponses.said(e));
    }
    String mode =
        answer.statusCode() == 200 ? GatewayResponses.json(answer).path("mode").asString("") : "";
    return switch (mode) {
      case "keys" -> true;
      case "open" -> false;
      default ->
          throw GatewayResponses.refused(
              "the server at " + gateway + " is not a Varve gateway", answer);
    };
  }

  /**
   * Obtains a token for a key. The future fails with {@link GatewayCallException} if the gateway
   * refuses, and with {@link IOException} if it does not respond.
   */
  public CompletableFuture<GatewayToken> token(ClientKeyPair key) {
    String jwk = key.publicKey().toJwk();
    return exchange("/v1/identity/challenge", "{\"publicKey\":" + jwk + "}")
        .thenCompose(challenge -> {
          String text = challenge.path("challenge").asString("");
          String audience = challenge.path("audience").asString("");
          return exchange(
              "/v1/identity/token",
              Json.object(out -> {
                out.writeName("publicKey");
                out.writeRawValue(jwk);
                out.writeStringProperty("challenge", text);
                out.writeStringProperty("signature", key.answer(audience, text));
              }));
        })
        .thenApply(token ->
            new GatewayToken(
                token.path("clientId").asString(""),
                token.path("token").asString(""),
                Instant.parse(token.path("expires").asString("")),
                new Grants(
                    texts(token.at("/grants/read")),
                    texts(token.at("/grants/append")),
                    texts(token.at("/grants/appendTypes")),
                    texts(token.at("/grants/appendTags")),
                    texts(token.at("/grants/logs")))));
  }

  private CompletableFuture<JsonNode> exchange(String path, String json) {
    return http.sendAsync(
            HttpRequest.newBuilder(gateway.resolve(path))
                .timeout(deadline)
                .header("content-type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString(json))
                .build(),
            HttpResponse.BodyHandlers.ofString())
        .thenApply(answer -> {
          if (answer.statusCode() != 200) {
            throw GatewayResponses.refused(
                "the gateway refused to issue a token to this client", answer);
          }
          return GatewayResponses.json(answer);
        });
  }

  private static List<String> texts(JsonNode array) {
    List<String> texts = new ArrayList<>();
    array.forEach(text -> texts.add(text.asString()));
    return texts;
  }
}
