package io.varve.testing.processes;

import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/** What a node tells on its admin port. */
public final class AdminPort {
  private AdminPort() {}

  /** Whether the node says that it is ready: it knows a leader and has caught up. */
  public static boolean ready(NodeProcess node, Duration limit) {
    return get(node, "/ready", limit).filter(Answer::ok).isPresent();
  }

  /** Why the node says that it is not ready; empty when it is, or does not answer. */
  public static Optional<String> notReady(NodeProcess node, Duration limit) {
    return get(node, "/ready", limit).filter(answer -> !answer.ok()).map(Answer::text);
  }

  /**
   * Its metrics, each sample by its name with labels; empty when it does not answer within the
   * limit.
   */
  public static Optional<Map<String, Double>> metrics(NodeProcess node, Duration limit) {
    return get(node, "/metrics", limit).filter(Answer::ok).map(answer -> samples(answer.text()));
  }

  private static Map<String, Double> samples(String exposition) {
    Map<String, Double> samples = new LinkedHashMap<>();
    exposition
        .lines()
        .filter(line -> !line.isEmpty() && !line.startsWith("#"))
        .forEach(
            line -> {
              int end = line.lastIndexOf(' ');
              try {
                samples.put(line.substring(0, end), Double.parseDouble(line.substring(end + 1)));
              } catch (NumberFormatException e) {
                // +Inf, as Prometheus writes it: of no use here.
              }
            });
    return samples;
  }

  private record Answer(boolean ok, String text) {}

  private static Optional<Answer> get(NodeProcess node, String path, Duration limit) {
    try {
      HttpURLConnection connection =
          (HttpURLConnection)
              URI.create("http://127.0.0.1:" + node.adminPort() + path).toURL().openConnection();
      connection.setConnectTimeout((int) limit.toMillis());
      connection.setReadTimeout((int) limit.toMillis());
      try {
        boolean ok = connection.getResponseCode() == HttpURLConnection.HTTP_OK;
        InputStream body = ok ? connection.getInputStream() : connection.getErrorStream();
        return Optional.of(new Answer(ok, new String(body.readAllBytes(), StandardCharsets.UTF_8)));
      } finally {
        connection.disconnect();
      }
    } catch (IOException e) {
      return Optional.empty();
    }
  }
}
