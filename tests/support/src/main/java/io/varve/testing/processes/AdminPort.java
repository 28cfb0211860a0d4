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

/** An HTTP client for a node's admin port. */
public final class AdminPort {
  private AdminPort() {}

  /** Returns whether the node reports ready: it knows a leader and has caught up. */
  public static boolean ready(NodeProcess node, Duration limit) {
    return get(node, "/ready", limit).filter(Answer::ok).isPresent();
  }

  /** Returns why the node is not ready; empty if it is ready or does not respond. */
  public static Optional<String> notReady(NodeProcess node, Duration limit) {
    return get(node, "/ready", limit).filter(answer -> !answer.ok()).map(Answer::text);
  }

  /** Returns the node's samples by metric name with labels; empty if it does not respond. */
  public static Optional<Map<String, Double>> metrics(NodeProcess node, Duration limit) {
    return get(node, "/metrics", limit).filter(Answer::ok).map(answer -> samples(answer.text()));
  }

  private static Map<String, Double> samples(String exposition) {
    Map<String, Double> samples = new LinkedHashMap<>();
    exposition
        .lines()
        .filter(line -> !line.isEmpty() && !line.startsWith("#"))
        .forEach(line -> {
          int end = line.lastIndexOf(' ');
          try {
            samples.put(line.substring(0, end), Double.parseDouble(line.substring(end + 1)));
          } catch (NumberFormatException e) {
            // Skip Prometheus's +Inf, which no test needs.
          }
        });
    return samples;
  }

  private record Answer(boolean ok, String text) {}

  private static Optional<Answer> get(NodeProcess node, String path, Duration limit) {
    try {
      HttpURLConnection connection =
          (HttpURLConnection)
              URI.create("http://" + node.host() + ":" + node.adminPort() + path)
                  .toURL()
                  .openConnection();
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
