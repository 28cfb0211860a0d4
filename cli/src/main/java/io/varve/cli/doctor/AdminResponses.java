package io.varve.cli.doctor;

import io.varve.config.HostAndPort;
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

/** The response bodies of a node's {@code /live}, {@code /ready} and {@code /metrics}. */
record AdminResponses(String live, String ready, String metrics) {
  /** Ten times a node's response size in a three-node cluster. */
  private static final int MAX_BYTES = 4 << 20;

  /**
   * Queries a node's admin port.
   *
   * @param reached an address at which the node responded
   * @param admin the admin address that the node reports; empty = none
   * @param deadline timeout per request
   * @return empty if the port is unreachable from here
   */
  static Optional<AdminResponses> ask(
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
          new AdminResponses(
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
   * Returns the admin address to use. It must be on the host where the node responded, so that a
   * node cannot direct requests elsewhere. A loopback address is used only if that host is this
   * one.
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
