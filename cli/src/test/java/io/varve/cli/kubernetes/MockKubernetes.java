package io.varve.cli.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.util.Base64;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/** An API server for one namespace's Secrets and ConfigMaps. */
final class MockKubernetes implements AutoCloseable {
  /** By paths such as {@code secrets/varve-tls}. */
  final Map<String, ObjectNode> objects = new ConcurrentHashMap<>();

  /** Whether to answer reads as the server does for an account without the right. */
  volatile boolean forbidsReads;

  private final HttpServer server;

  MockKubernetes() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
    server.createContext("/", this::answer);
    server.start();
  }

  KubernetesApi client() {
    URI uri = URI.create("http://127.0.0.1:" + server.getAddress().getPort() + "/");
    return new KubernetesApi(HttpClient.newHttpClient(), uri, "token");
  }

  private void answer(HttpExchange exchange) throws IOException {
    String path = exchange.getRequestURI().getPath().substring(1);
    if (!exchange.getRequestMethod().equals("GET")) {
      ObjectNode sent = JsonMapper.shared().readValue(exchange.getRequestBody(), ObjectNode.class);
      path += path.contains("/") ? "" : "/" + sent.at("/metadata/name").asString();
      objects.put(path, sent);
    }
    exchange.sendResponseHeaders(forbidsReads ? 403 : objects.containsKey(path) ? 200 : 404, 0);
    exchange.getResponseBody().write(String.valueOf(objects.get(path)).getBytes(UTF_8));
    exchange.close();
  }

  ObjectNode secret(String name) {
    return objects.getOrDefault("secrets/" + name, JsonMapper.shared().createObjectNode());
  }

  String value(String secret, String key) {
    return new String(secret(secret).required("data").required(key).binaryValue(), UTF_8);
  }

  /** Creates a Secret as a user would. */
  void give(String name, String key, String value) {
    ObjectNode secret = JsonMapper.shared().createObjectNode();
    secret.putObject("metadata").putObject("labels").put("app.kubernetes.io/part-of", "varve");
    secret.putObject("data").put(key, Base64.getEncoder().encodeToString(value.getBytes(UTF_8)));
    objects.put("secrets/" + name, secret);
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
