package io.varve.cli.bench.load;

import io.varve.cli.gateway.GatewayIdentity;
import io.varve.cli.gateway.GatewayToken;
import io.varve.gateway.identity.ClientKeyPair;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * A gateway client. In {@code keys} mode it self-registers with its own key pair and renews its
 * token at half its lifetime. In {@code open} mode it only sends its id. Thread-safe.
 */
final class GatewayClient {

  /** A token, empty in open mode, and when to get another. */
  private record Access(String token, Instant renew, List<String> read, List<String> append) {}

  private final HttpClient http;
  private final URI gateway;
  private final Duration deadline;
  private final GatewayIdentity identity;
  private final Optional<ClientKeyPair> key;
  private final String clientId;

  /** Guarded by this; at most one token exchange is in flight. */
  private CompletableFuture<Access> access;

  /**
   * Creates a client.
   *
   * @param deadline timeout per request
   * @param keys whether the gateway requires keys
   */
  GatewayClient(HttpClient http, URI gateway, Duration deadline, boolean keys) {
    this.http = http;
    this.gateway = gateway;
    this.deadline = deadline;
    this.identity = new GatewayIdentity(http, gateway, deadline);
    this.key = keys ? Optional.of(ClientKeyPair.generate()) : Optional.empty();
    this.clientId =
        key.map(pair -> pair.publicKey().clientId()).orElseGet(() -> "bench-" + UUID.randomUUID());
    this.access =
        CompletableFuture.completedFuture(
            keys
                ? new Access("", Instant.MIN, List.of(), List.of())
                : new Access("", Instant.MAX, List.of("*"), List.of("*")));
  }

  String clientId() {
    return clientId;
  }

  /** Returns the source prefixes that the client may read. */
  CompletableFuture<List<String>> mayRead() {
    return access().thenApply(Access::read);
  }

  /** Returns the source prefixes that the client may append to. */
  CompletableFuture<List<String>> mayAppend() {
    return access().thenApply(Access::append);
  }

  /** Posts JSON; the future completes normally for any HTTP status. */
  CompletableFuture<HttpResponse<String>> post(String path, String json) {
    return access()
        .thenCompose(now ->
            http.sendAsync(
                authorized(path, now.token())
                    .timeout(deadline)
                    .header("content-type", "application/json")
                    .POST(HttpRequest.BodyPublishers.ofString(json))
                    .build(),
                HttpResponse.BodyHandlers.ofString()));
  }

  /** Opens a stream and passes its body to the handler. */
  <T> CompletableFuture<HttpResponse<T>> stream(String path, HttpResponse.BodyHandler<T> lines) {
    return access()
        .thenCompose(now -> http.sendAsync(authorized(path, now.token()).build(), lines));
  }

  private HttpRequest.Builder authorized(String path, String token) {
    HttpRequest.Builder request = HttpRequest.newBuilder(gateway.resolve(path));
    return token.isEmpty() ? request : request.header("authorization", "Bearer " + token);
  }

  private synchronized CompletableFuture<Access> access() {
    boolean stale =
        access.isDone()
            && (access.isCompletedExceptionally() || access.join().renew().isBefore(Instant.now()));
    if (stale && key.isPresent()) {
      Instant asked = Instant.now();
      access = identity.token(key.get()).thenApply(token -> access(asked, token));
    }
    return access;
  }

  private static Access access(Instant asked, GatewayToken token) {
    Duration life = Duration.between(asked, token.expires());
    return new Access(
        token.text(),
        asked.plus(life.dividedBy(2)),
        token.grants().read(),
        token.grants().append());
  }
}
