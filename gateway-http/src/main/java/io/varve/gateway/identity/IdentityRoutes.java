package io.varve.gateway.identity;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.ResponseHeadersBuilder;
import com.linecorp.armeria.server.ServerBuilder;
import io.varve.client.internal.json.Json;
import io.varve.gateway.http.Bodies;
import io.varve.gateway.http.Exchange;
import io.varve.gateway.http.HttpResponses;
import io.varve.gateway.http.Operation;
import io.varve.gateway.http.Problem;
import io.varve.gateway.http.ProblemCode;
import io.varve.gateway.http.ProblemException;
import io.varve.gateway.http.Router;
import io.varve.gateway.identity.TokenAuthenticator.Identified;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.JsonNode;

/** Serves {@code /v1/identity}, {@code …/challenge}, {@code …/token} and {@code …/renew}. */
final class IdentityRoutes {

  /** A body with a key, a challenge and a signature is about 1 KiB. */
  static final int MAX_BODY_BYTES = 16 * 1024;

  /** Limits concurrent challenge and token requests, which cost signatures and appends. */
  static final int MAX_AT_ONCE = 256;

  private static final Duration RETRY = Duration.ofSeconds(1);

  private final IdentityOptions options;
  private final Optional<Keys> keys;
  private final AtomicInteger atOnce = new AtomicInteger();

  /**
   * @param keys the token authenticator and issuer; empty in open mode
   */
  IdentityRoutes(IdentityOptions options, Optional<Keys> keys) {
    this.options = options;
    this.keys = keys;
  }

  void addTo(ServerBuilder server, Router router) {
    server.service("/v1/identity", router.get(Operation.open("identity", this::identity)));
    server.service(
        "/v1/identity/challenge",
        router.post(
            Operation.open("identity-challenge", this::challenge).withBodyBytes(MAX_BODY_BYTES)));
    server.service(
        "/v1/identity/token",
        router.route(
            Map.of(
                HttpMethod.POST,
                Operation.open("identity-token", this::token).withBodyBytes(MAX_BODY_BYTES),
                HttpMethod.DELETE,
                Operation.open("identity-revoke", this::revoke))));
    server.service(
        "/v1/identity/renew",
        router.post(Operation.open("identity-renew", this::renew).withBodyBytes(MAX_BODY_BYTES)));
  }

  private CompletableFuture<HttpResponse> identity(Exchange exchange) {
    if (keys.isEmpty() || Credentials.token(exchange.headers()).isEmpty()) {
      return CompletableFuture.completedFuture(json(out -> describe(out, Optional.empty())));
    }
    return keys.get()
        .authenticator
        .identify(exchange.headers())
        .thenApply(client -> json(out -> describe(out, Optional.of(client))));
  }

  private void describe(JsonGenerator out, Optional<Identified> client) {
    out.writeStringProperty("mode", options.mode().word());
    out.writeStringProperty("audience", options.audience());
    out.writeBooleanProperty("selfRegistration", options.selfRegistration());
    out.writeNumberProperty("tokenLifetimeSeconds", options.tokenLifetime().toSeconds());
    if (client.isPresent()) {
      if (client.get().user().isPresent()) {
        out.writeStringProperty("user", client.get().user().get());
      }
      out.writeStringProperty("clientId", client.get().clientId());
      grants(out, client.get().grants());
      out.writeStringProperty("expires", client.get().expires().toString());
    }
  }

  private CompletableFuture<HttpResponse> challenge(Exchange exchange) {
    return exchange
        .json()
        .thenCompose(text ->
            bounded(() -> {
              Keys with = keys();
              ClientKey key = publicKey(body(text, Set.of("publicKey")));
              return with.issuer.challenge(key);
            }))
        .thenApply(challenge ->
            json(out -> {
              out.writeStringProperty("challenge", challenge.text());
              out.writeStringProperty("audience", options.audience());
              out.writeStringProperty("expires", challenge.expires().toString());
            }));
  }

  private CompletableFuture<HttpResponse> token(Exchange exchange) {
    return exchange.json().thenCompose(text -> bounded(() -> token(exchange, text)));
  }

  private CompletableFuture<HttpResponse> token(Exchange exchange, String text) {
    Keys with = keys();
    JsonNode body = body(text, Set.of("publicKey", "challenge", "signature", "cookie"));
    ClientKey key = publicKey(body);
    String challenge = text(body, "challenge");
    byte[] signature = signature(body);
    boolean cookie = cookie(body);
    return with.authenticator
        .login(exchange.headers())
        .thenCompose(login -> with.issuer.exchange(key, challenge, signature, login))
        .thenApply(token -> answer(exchange, token, cookie));
  }

  private CompletableFuture<HttpResponse> renew(Exchange exchange) {
    return exchange.json().thenCompose(text -> bounded(() -> renew(exchange, text)));
  }

  private CompletableFuture<HttpResponse> renew(Exchange exchange, String text) {
    Keys with = keys();
    JsonNode body = body(text, Set.of("token", "cookie"));
    String token = text(body, "token");
    boolean cookie = cookie(body);
    return with.authenticator
        .login(exchange.headers())
        .thenCompose(login ->
            with.issuer.renew(
                token, login.orElseThrow(() -> Credentials.missing(exchange.headers()))))
        .thenApply(renewed -> answer(exchange, renewed, cookie));
  }

  private HttpResponse answer(Exchange exchange, TokenIssuer.Token token, boolean cookie) {
    return json(
        out -> {
          out.writeStringProperty("clientId", token.clientId());
          out.writeStringProperty("token", token.text());
          out.writeStringProperty("expires", token.expires().toString());
          grants(out, token.grants());
        },
        headers -> {
          if (cookie) {
            headers.add(
                HttpHeaderNames.SET_COOKIE,
                cookie(token.text(), options.tokenLifetime().toSeconds(), secure(exchange)));
          }
        });
  }

  private CompletableFuture<HttpResponse> revoke(Exchange exchange) {
    return bounded(
            () -> {
              Keys with = keys();
              return with.authenticator
                  .identify(exchange.headers())
                  .thenCompose(client ->
                      with.issuer.revoke(
                          client
                              .claims()
                              .orElseThrow(() ->
                                  ProblemException.invalid(
                                      "Authorization",
                                      "a login token can only be revoked by its issuer"))));
            })
        .thenApply(done ->
            HttpResponse.of(
                ResponseHeaders.builder(HttpStatus.NO_CONTENT)
                    .set(HttpHeaderNames.CACHE_CONTROL, "no-store")
                    .add(HttpHeaderNames.SET_COOKIE, cookie("", 0, secure(exchange)))
                    .build()));
  }

  private <T> CompletableFuture<T> bounded(Supplier<CompletableFuture<T>> answering) {
    if (atOnce.incrementAndGet() > MAX_AT_ONCE) {
      atOnce.decrementAndGet();
      throw new ProblemException(
          Problem.of(
                  ProblemCode.OVERLOADED,
                  "too many concurrent challenge and token requests (limit " + MAX_AT_ONCE + ")")
              .retryAfter(RETRY));
    }
    CompletableFuture<T> answer;
    try {
      answer = answering.get();
    } catch (RuntimeException e) {
      answer = CompletableFuture.failedFuture(e);
    }
    return answer.whenComplete((result, failure) -> atOnce.decrementAndGet());
  }

  private Keys keys() {
    return keys.orElseThrow(() ->
        new ProblemException(
            Problem.of(
                ProblemCode.UNIMPLEMENTED,
                "this gateway is in open mode: it issues no tokens and allows every request")));
  }

  private static JsonNode body(String text, Set<String> fields) {
    try {
      JsonNode body = StrictJson.parse(text);
      StrictJson.requireOnly(body, "the body", fields);
      return body;
    } catch (IdentityFormatException e) {
      throw new ProblemException(
          Problem.invalid(
              e.field().isEmpty() ? Bodies.BODY : e.field(), String.valueOf(e.getMessage())));
    }
  }

  private static ClientKey publicKey(JsonNode body) {
    if (!body.path("publicKey").isObject()) {
      throw ProblemException.invalid(
          "publicKey", "'publicKey' is required and must be a P-256 JSON Web Key");
    }
    try {
      return ClientKey.of(body.get("publicKey"));
    } catch (IdentityFormatException e) {
      throw ProblemException.invalid(
          e.field().isEmpty() ? "publicKey" : "publicKey." + e.field(),
          "publicKey: " + e.getMessage());
    }
  }

  private static byte[] signature(JsonNode body) {
    byte[] signature;
    try {
      signature = StrictBase64.decode(text(body, "signature"));
    } catch (IllegalArgumentException e) {
      throw ProblemException.invalid("signature", "'signature' " + e.getMessage());
    }
    if (signature.length != ClientKey.SIGNATURE_BYTES) {
      throw ProblemException.invalid(
          "signature",
          "'signature' must be "
              + ClientKey.SIGNATURE_BYTES
              + " bytes (r followed by s), got "
              + signature.length);
    }
    return signature;
  }

  private static String text(JsonNode body, String field) {
    if (!body.path(field).isString()) {
      throw ProblemException.invalid(field, "'" + field + "' is required and must be a string");
    }
    return body.get(field).stringValue();
  }

  private static boolean cookie(JsonNode body) {
    if (body.has("cookie") && !body.get("cookie").isBoolean()) {
      throw ProblemException.invalid("cookie", "'cookie' must be true or false");
    }
    return body.path("cookie").asBoolean(false);
  }

  private boolean secure(Exchange exchange) {
    boolean tls = exchange.context().sessionProtocol().isTls();
    return switch (options.secureCookie()) {
      case ALWAYS -> true;
      case OVER_TLS -> tls;
      case OVER_TLS_OR_FORWARDED ->
          tls
              || exchange
                  .headers()
                  .get(HttpHeaderNames.X_FORWARDED_PROTO, "")
                  .split(",", 2)[0]
                  .strip()
                  .toLowerCase(Locale.ROOT)
                  .equals("https");
    };
  }

  private static String cookie(String value, long seconds, boolean secure) {
    return Credentials.COOKIE
        + "="
        + value
        + "; Max-Age="
        + seconds
        + "; Path=/; HttpOnly; SameSite=Strict"
        + (secure ? "; Secure" : "");
  }

  private static void grants(JsonGenerator out, Grants grants) {
    out.writeObjectPropertyStart("grants");
    IdentityRecords.write(out, grants);
    out.writeEndObject();
  }

  private static HttpResponse json(Json.Writing fields) {
    return json(fields, headers -> {});
  }

  private static HttpResponse json(Json.Writing fields, Consumer<ResponseHeadersBuilder> further) {
    return HttpResponses.bytes(
        MediaType.JSON,
        HttpData.ofUtf8(Json.object(fields)),
        headers -> {
          headers.set(HttpHeaderNames.CACHE_CONTROL, "no-store");
          further.accept(headers);
        });
  }

  /** The components that exist only in {@link IdentityMode#KEYS}. */
  record Keys(TokenAuthenticator authenticator, TokenIssuer issuer) {}
}
