package io.varve.cli.doctor;

import io.varve.node.config.HostAndPort;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import javax.net.ssl.SSLContext;

/**
 * What a node's admin port said.
 *
 * @param live the answer of {@code /live}
 * @param ready that of {@code /ready}
 * @param metrics that of {@code /metrics}
 */
record AdminAnswers(String live, String ready, String metrics) {
  /** Ten times what a node of three says. */
  private static final int MAX_BYTES = 4 << 20;

  /**
   * Asks it.
   *
   * @param reached an address at which the node was reached
   * @param admin where it says that its admin port listens; empty = nowhere
   * @param deadline how long each answer may take
   * @return empty if that port is not reached from here
   */
  static Optional<AdminAnswers> ask(
      String reached, String admin, Optional<SSLContext> tls, Duration deadline) {
    if (admin.isEmpty()) {
      return Optional.empty();
    }
    try {
      Optional<HostAndPort> address = from(HostAndPort.parse(reached), HostAndPort.parse(admin));
      if (address.isEmpty()) {
        return Optional.empty();
      }
      HttpClient.Builder builder = HttpClient.newBuilder();
      tls.ifPresent(builder::sslContext);
      HttpClient http =
          builder.version(HttpClient.Version.HTTP_1_1).connectTimeout(deadline).build();
      String base = (tls.isPresent() ? "https://" : "http://") + address.get().text();
      return Optional.of(
          new AdminAnswers(
              get(http, base + "/live", deadline),
              get(http, base + "/ready", deadline),
              get(http, base + "/metrics", deadline)));
    } catch (IOException | IllegalArgumentException e) {
      return Optional.empty();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Optional.empty();
    }
  }

  /**
   * Where to reach it from here. It must be on the machine where the node was reached, since nobody
   * else is to be asked whom it names; and only that machine reaches its own loopback.
   */
  private static Optional<HostAndPort> from(HostAndPort reached, HostAndPort admin)
      throws IOException {
    InetAddress listens = InetAddress.getByName(admin.host());
    if (listens.isAnyLocalAddress()) {
      return Optional.of(new HostAndPort(reached.host(), admin.port()));
    }
    InetAddress machine = InetAddress.getByName(reached.host());
    return listens.equals(machine) || (listens.isLoopbackAddress() && isHere(machine))
        ? Optional.of(admin)
        : Optional.empty();
  }

  private static boolean isHere(InetAddress address) throws IOException {
    return address.isLoopbackAddress() || NetworkInterface.getByInetAddress(address) != null;
  }

  private static String get(HttpClient http, String uri, Duration deadline)
      throws IOException, InterruptedException {
    HttpRequest request = HttpRequest.newBuilder(URI.create(uri)).timeout(deadline).build();
    HttpResponse<InputStream> response =
        http.send(request, HttpResponse.BodyHandlers.ofInputStream());
    try (InputStream body = response.body()) {
      return new String(body.readNBytes(MAX_BYTES), StandardCharsets.UTF_8);
    }
  }
}
