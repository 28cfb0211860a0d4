package io.varve.client.localfirst;

import io.varve.client.internal.json.Json;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The HTTP client for the gateways, with round-robin failover and token renewal. Calls block and
 * are interruptible. Thread-safe.
 */
final class Gateways implements AutoCloseable {

  /** A page ends once it exceeds 4 MiB; this allows twice that plus one event, in base64. */
  private static final int MAX_ANSWER_BYTES = 16 << 20;

  /** The fraction of a token's lifetime after which it is renewed. */
  private static final double TOKEN_USE = 0.8;

  private final ExecutorService httpThreads;
  private final HttpClient http;
  private final List<URI> bases;
  private final String log;
  private final DeviceKey key;
  private final Duration timeout;
  private final AtomicInteger current = new AtomicInteger();
  private Optional<Token> token = Optional.empty();

  /**
   * Creates the client without connecting.
   *
   * @param log the log's name; empty for the gateways' default log
   * @param timeout the connect and response timeout
   * @param threads creates the HTTP client's threads, which run a few short tasks at a time
   */
  Gateways(List<URI> bases, String log, DeviceKey key, Duration timeout, ThreadFactory threads) {
    this.httpThreads = Executors.newCachedThreadPool(threads);
    this.http =
        HttpClient.newBuilder()
            .connectTimeout(timeout)
            .executor(httpThreads)
            .followRedirects(HttpClient.Redirect.NEVER)
            .build();
    this.bases = List.copyOf(bases);
    this.log = log;
    this.key = key;
    this.timeout = timeout;
  }

  /** A token (empty in open mode) and the {@code System.nanoTime()} at which to renew it. */
  private record Token(Optional<String> value, long untilNanos) {}

  /** A query's parameters, in order. */
  static final class Query {
    private final StringBuilder text = new StringBuilder();

    Query add(String name, Object value) {
      text.append(text.length() == 0 ? '?' : '&').append(name).append('=');
      text.append(URLEncoder.encode(value.toString(), StandardCharsets.UTF_8));
      return this;
    }

    Query add(String name, Optional<?> value) {
      value.ifPresent(present -> add(name, present));
      return this;
    }

    @Override
    public String toString() {
      return text.toString();
    }
  }

  String get(String pathAndQuery) throws GatewayException, InterruptedException {
    return authorized(base -> request(base, pathAndQuery).GET());
  }

  /** Posts JSON; {@code timeout} limits the wait for the response headers. */
  String post(String path, String json, Duration timeout)
      throws GatewayException, InterruptedException {
    return authorized(base ->
        request(base, path)
            .timeout(timeout)
            .header("Content-Type", "application/json")
            .POST(BodyPublishers.ofString(json)));
  }

  /** Opens an event stream; the caller closes it. */
  ByteQueue stream(String pathAndQuery) throws GatewayException, InterruptedException {
    HttpResponse<ByteQueue> response =
        withToken(base ->
            request(base, pathAndQuery)
                .setHeader("Accept", "text/event-stream")
                .header("Cache-Control", "no-cache")
                .GET());
    String type = response.headers().firstValue("Content-Type").orElse("");
    if (!type.toLowerCase(Locale.ROOT).startsWith("text/event-stream")) {
      response.body().close();
      throw GatewayException.invalidAnswer(
          "the stream's content type is '" + type + "', not text/event-stream");
    }
    return response.body();
  }

  /** Switches to the next gateway, if there are several. */
  void rotate() {
    current.updateAndGet(index -> (index + 1) % bases.size());
  }

  /** Forces the next call to fetch a new token. */
  synchronized void forgetToken() {
    token = Optional.empty();
  }

  /** Must be called only after all requests have finished. */
  @Override
  public void close() {
    httpThreads.shutdown();
  }

  private String authorized(Making making) throws GatewayException, InterruptedException {
    return body(withToken(making));
  }

  private HttpResponse<ByteQueue> withToken(Making making)
      throws GatewayException, InterruptedException {
    int index = current.get();
    URI base = bases.get(index);
    try {
      for (int attempt = 1; ; attempt++) {
        Optional<String> bearer = token(base);
        HttpRequest.Builder request = making.request(base);
        bearer.ifPresent(value -> request.setHeader("Authorization", "Bearer " + value));
        HttpResponse<ByteQueue> response = send(request.build());
        if (response.statusCode() / 100 == 2) {
          return response;
        }
        GatewayException problem =
            ResponseParser.problem(response.statusCode(), response.headers(), body(response));
        if (response.statusCode() != 401) {
          throw problem;
        }
        // The token expired or was revoked, or this gateway requires one and the last did not.
        forgetToken();
        if (attempt > 1) {
          throw problem;
        }
      }
    } catch (GatewayException e) {
      if (e.shouldFailOver()) {
        current.compareAndSet(index, (index + 1) % bases.size());
      }
      throw e;
    }
  }

  /** Returns a valid token. Synchronized so that only one thread renews it. */
  private synchronized Optional<String> token(URI base)
      throws GatewayException, InterruptedException {
    if (token.isPresent() && token.get().untilNanos() - System.nanoTime() > 0) {
      return token.get().value();
    }
    ResponseParser.Fields identity = plain(request(base, "/v1/identity").GET());
    // Use elapsed time: a device's wall clock may be off by years.
    long lifetimeSeconds = Math.min(86_400, Math.max(1, identity.number("tokenLifetimeSeconds")));
    long asked = System.nanoTime();
    Optional<String> value =
        identity.text("mode").equals("open") ? Optional.empty() : Optional.of(prove(base));
    token =
        Optional.of(
            new Token(
                value, asked + (long) (Duration.ofSeconds(lifetimeSeconds).toNanos() * TOKEN_USE)));
    return value;
  }

  private String prove(URI base) throws GatewayException, InterruptedException {
    ResponseParser.Fields challenge =
        plain(json(request(base, "/v1/identity/challenge"), Json.object(key::writePublicKey)));
    String text = challenge.text("challenge");
    String signature = key.answer(challenge.text("audience"), text);
    ResponseParser.Fields answer =
        plain(
            json(
                request(base, "/v1/identity/token"),
                Json.object(out -> {
                  key.writePublicKey(out);
                  out.writeStringProperty("challenge", text);
                  out.writeStringProperty("signature", signature);
                })));
    if (!answer.text("clientId").equals(key.clientId())) {
      throw GatewayException.invalidAnswer(
          "the token belongs to another client: " + answer.text("clientId"));
    }
    return answer.text("token");
  }

  private static HttpRequest.Builder json(HttpRequest.Builder request, String json) {
    return request.header("Content-Type", "application/json").POST(BodyPublishers.ofString(json));
  }

  private ResponseParser.Fields plain(HttpRequest.Builder request)
      throws GatewayException, InterruptedException {
    HttpResponse<ByteQueue> response = send(request.build());
    String body = body(response);
    if (response.statusCode() / 100 != 2) {
      throw ResponseParser.problem(response.statusCode(), response.headers(), body);
    }
    return ResponseParser.fields(body);
  }

  private HttpRequest.Builder request(URI base, String pathAndQuery) {
    String root = base.toString();
    root = root.endsWith("/") ? root.substring(0, root.length() - 1) : root;
    String ofLog =
        log.isEmpty() || pathAndQuery.startsWith("/v1/identity")
            ? ""
            : (pathAndQuery.contains("?") ? "&log=" : "?log=") + log;
    return HttpRequest.newBuilder(URI.create(root + pathAndQuery + ofLog))
        .timeout(timeout)
        // Cleartext HTTP/2 starts with an upgrade request, which servers reject if its body is
        // large.
        .version(
            "https".equalsIgnoreCase(base.getScheme())
                ? HttpClient.Version.HTTP_2
                : HttpClient.Version.HTTP_1_1)
        .header("Accept", "application/json");
  }

  private HttpResponse<ByteQueue> send(HttpRequest request)
      throws GatewayException, InterruptedException {
    try {
      return http.send(request, head -> new ByteQueue());
    } catch (IOException e) {
      URI uri = request.uri();
      throw GatewayException.unreachable(
          uri.getScheme() + "://" + uri.getAuthority() + " is not responding: " + e);
    }
  }

  private String body(HttpResponse<ByteQueue> response)
      throws GatewayException, InterruptedException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (ByteQueue body = response.body()) {
      ByteBuffer next;
      while ((next = body.take(timeout)) != null) {
        byte[] chunk = new byte[next.remaining()];
        next.get(chunk);
        bytes.writeBytes(chunk);
        if (bytes.size() > MAX_ANSWER_BYTES) {
          throw GatewayException.invalidAnswer(
              "the response has more than " + MAX_ANSWER_BYTES + " bytes");
        }
      }
    } catch (IOException e) {
      throw GatewayException.unreachable("the response was truncated: " + e.getMessage());
    }
    return bytes.toString(StandardCharsets.UTF_8);
  }

  private interface Making {
    HttpRequest.Builder request(URI base);
  }
}
