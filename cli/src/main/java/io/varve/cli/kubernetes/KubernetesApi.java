package io.varve.cli.kubernetes;

import com.google.common.net.HostAndPort;
import io.varve.cli.command.CommandException;
import io.varve.tls.ReloadingTrustManager;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/** Reads and writes the Secrets and ConfigMaps of one namespace. */
final class KubernetesApi implements AutoCloseable {
  private static final Path ACCOUNT = Path.of("/var/run/secrets/kubernetes.io/serviceaccount");
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private final HttpClient http;
  private final URI namespace;
  private final String token;

  /**
   * Creates a client.
   *
   * @param namespace the namespace's URL, ending in a slash
   */
  KubernetesApi(HttpClient http, URI namespace, String token) {
    this.http = http;
    this.namespace = namespace;
    this.token = token;
  }

  /** Connects as the service account of the pod that this process runs in. */
  static KubernetesApi ofPod(Map<String, String> environment) throws IOException {
    String host = environment.get("KUBERNETES_SERVICE_HOST");
    String port = environment.get("KUBERNETES_SERVICE_PORT");
    if (host == null || port == null || !Files.exists(ACCOUNT)) {
      throw CommandException.refused(
          "this command runs in a pod with a service account; elsewhere, use 'varve certs'");
    }
    ReloadingTrustManager trust = ReloadingTrustManager.of(Optional.of(ACCOUNT.resolve("ca.crt")));
    return new KubernetesApi(
        HttpClient.newBuilder().sslContext(trust.context(Optional.empty())).build(),
        URI.create(
            "https://%s/api/v1/namespaces/%s/"
                .formatted(
                    HostAndPort.fromParts(host, Integer.parseInt(port)),
                    Files.readString(ACCOUNT.resolve("namespace")).strip())),
        Files.readString(ACCOUNT.resolve("token")).strip());
  }

  /** Returns the object at a path such as {@code secrets/NAME}, or empty if there is none. */
  Optional<ObjectNode> get(String path) throws IOException, InterruptedException {
    HttpResponse<String> response = send("GET", path, BodyPublishers.noBody());
    return response.statusCode() == HttpURLConnection.HTTP_NOT_FOUND
        ? Optional.empty()
        : Optional.of(body(response));
  }

  /** Fails if the object exists, so that concurrent jobs cannot overwrite each other's keys. */
  ObjectNode create(String collection, ObjectNode object) throws IOException, InterruptedException {
    return body(send("POST", collection, BodyPublishers.ofString(object.toString())));
  }

  /** Fails if the object has changed since it was read. */
  ObjectNode replace(String path, ObjectNode object) throws IOException, InterruptedException {
    return body(send("PUT", path, BodyPublishers.ofString(object.toString())));
  }

  private HttpResponse<String> send(String method, String path, BodyPublisher body)
      throws IOException, InterruptedException {
    return http.send(
        HttpRequest.newBuilder(namespace.resolve(path))
            .method(method, body)
            .header("Authorization", "Bearer " + token)
            .header("Content-Type", "application/json")
            .timeout(TIMEOUT)
            .build(),
        HttpResponse.BodyHandlers.ofString());
  }

  private static ObjectNode body(HttpResponse<String> response) throws IOException {
    if (response.statusCode() / 100 != 2) {
      throw new IOException(
          "%s returned %d: %s"
              .formatted(response.request(), response.statusCode(), response.body().strip()));
    }
    return JsonMapper.shared().readValue(response.body(), ObjectNode.class);
  }

  @Override
  public void close() {
    http.close();
  }
}
