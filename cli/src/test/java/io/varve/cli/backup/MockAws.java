package io.varve.cli.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Mocks a bucket named {@code backups} and the role credential endpoints, on loopback. It simulates
 * behavior that cannot be triggered in a real store, and checks no signatures.
 */
final class MockAws implements AutoCloseable {
  static final String ROLE_KEY = "ROLEKEY";
  static final String SSE = "x-amz-server-side-encryption";

  private static final String KEYS =
      "{\"AccessKeyId\":\"ROLEKEY\",\"SecretAccessKey\":\"s\",\"Token\":\"t\",\"Expiration\":\"2999-01-01T00:00:00Z\"}";
  private static final String ASSUMED =
      """
      <AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult>
      <Credentials><AccessKeyId>ROLEKEY</AccessKeyId><SecretAccessKey>s</SecretAccessKey>
      <SessionToken>t</SessionToken><Expiration>2999-01-01T00:00:00Z</Expiration></Credentials>
      </AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>\
      """;

  final Map<String, byte[]> objects = new ConcurrentSkipListMap<>();
  final Set<String> archived = ConcurrentHashMap.newKeySet();

  /** Whether all objects are in Intelligent-Tiering, whose listing hides that one is archived. */
  volatile boolean tiered;

  /** The objects that may not be read. */
  final Set<String> denied = ConcurrentHashMap.newKeySet();

  /** How many of the next requests to the bucket are answered with 503. */
  final AtomicInteger failures = new AtomicInteger();

  /** The host, path and authorization header of each request to the bucket. */
  final Queue<String> requests = new ConcurrentLinkedQueue<>();

  /** The bucket's policy: a write must have signed exactly these encryption headers. */
  volatile Map<String, String> requiredEncryption = Map.of();

  /** The bucket refuses every write while it holds more than this many bytes. */
  volatile long quota = Long.MAX_VALUE;

  private final HttpServer server;

  MockAws() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/", this::handle);
    server.start();
  }

  int port() {
    return server.getAddress().getPort();
  }

  String url() {
    return "http://127.0.0.1:" + port();
  }

  Map<String, String> environment() {
    return Map.of(
        "AWS_ACCESS_KEY_ID",
        "a-key",
        "AWS_SECRET_ACCESS_KEY",
        "a-secret",
        "AWS_ENDPOINT_URL",
        url());
  }

  long used() {
    return objects.values().stream().mapToLong(content -> content.length).sum();
  }

  private void handle(HttpExchange call) throws IOException {
    String path = call.getRequestURI().getPath();
    byte[] body = call.getRequestBody().readAllBytes();
    if (call.getRequestMethod().equals("POST")) {
      boolean proven = new String(body, UTF_8).contains("WebIdentityToken=a-token");
      answer(call, proven ? 200 : 403, ASSUMED);
    } else if (path.equals("/latest/api/token") || path.endsWith("/security-credentials/")) {
      answer(call, 200, "role");
    } else if (path.endsWith("/role")) {
      answer(call, 200, KEYS);
    } else {
      Headers headers = call.getRequestHeaders();
      requests.add(headers.getFirst("Host") + path + " " + headers.getFirst("Authorization"));
      bucket(call, path.replaceFirst("^/(backups/?)?", ""), body);
    }
  }

  private void bucket(HttpExchange call, String key, byte[] body) throws IOException {
    // As under SSE-KMS, the ETag is not the content's MD5.
    call.getResponseHeaders().set("ETag", '"' + "0".repeat(32) + '"');
    if (failures.getAndUpdate(left -> Math.max(0, left - 1)) > 0) {
      error(call, 503, "SlowDown");
    } else if (key.isEmpty()) {
      answer(call, 200, list(call.getRequestURI().getQuery().replaceAll(".*prefix=|&.*", "")));
    } else if (call.getRequestMethod().equals("PUT")) {
      put(call, key, body);
    } else if (call.getRequestMethod().equals("DELETE")) {
      // Simulates a retry after the response to an earlier attempt was lost.
      objects.remove(key);
      error(call, 404, "NoSuchKey");
    } else if (call.getRequestMethod().equals("HEAD")) {
      if (archived.contains(key)) {
        call.getResponseHeaders().set("x-amz-archive-status", "ARCHIVE_ACCESS");
      }
      answer(call, objects.containsKey(key) ? 200 : 404, "");
    } else if (denied.contains(key)) {
      error(call, 403, "AccessDenied");
    } else if (archived.contains(key)) {
      error(call, 403, "InvalidObjectState");
    } else if (objects.containsKey(key)) {
      answer(call, 200, objects.get(key));
    } else {
      error(call, 404, "NoSuchKey");
    }
  }

  private void put(HttpExchange call, String key, byte[] body) throws IOException {
    Headers headers = call.getRequestHeaders();
    String signed = headers.getFirst("Authorization").replaceAll(".*SignedHeaders=|,.*", "");
    Map<String, String> encryption =
        Stream.of(signed.split(";", -1))
            .filter(name -> name.startsWith(SSE))
            .collect(Collectors.toMap(name -> name, headers::getFirst));
    if (!encryption.equals(requiredEncryption)) {
      error(call, 403, "AccessDenied");
      return;
    }
    if (used() > quota) {
      error(call, 403, "QuotaExceeded");
      return;
    }
    objects.put(key, body);
    archived.remove(key);
    answer(call, 200, "");
  }

  private String list(String prefix) {
    return objects.entrySet().stream()
        .filter(object -> object.getKey().startsWith(prefix))
        .map(object ->
            "<Contents><Key>%s</Key><Size>%d</Size><LastModified>%s</LastModified><StorageClass>%s</StorageClass></Contents>"
                .formatted(
                    object.getKey(),
                    object.getValue().length,
                    Instant.now(),
                    tiered
                        ? "INTELLIGENT_TIERING"
                        : archived.contains(object.getKey()) ? "GLACIER" : "STANDARD"))
        .collect(Collectors.joining("", "<ListBucketResult>", "</ListBucketResult>"));
  }

  private static void error(HttpExchange call, int status, String code) throws IOException {
    answer(call, status, "<Error><Code>" + code + "</Code><Message>mocked</Message></Error>");
  }

  private static void answer(HttpExchange call, int status, String body) throws IOException {
    answer(call, status, body.getBytes(UTF_8));
  }

  private static void answer(HttpExchange call, int status, byte[] body) throws IOException {
    call.sendResponseHeaders(status, body.length == 0 ? -1 : body.length);
    call.getResponseBody().write(body);
    call.close();
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
