package io.varve.cli.groups;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.varve.cli.command.UsageException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.Base64;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The HTTP proxy that the environment names for an endpoint.
 *
 * @param authorization the value of {@code Proxy-Authorization}
 */
record WebhookProxy(InetSocketAddress address, Optional<String> authorization) {

  /** Errors do not quote the variable, which may contain a password. */
  static Optional<WebhookProxy> of(URI endpoint, Map<String, String> environment) {
    String name = endpoint.getScheme().toUpperCase(Locale.ROOT) + "_PROXY";
    String value = variable(environment, name);
    if (value.isEmpty() || isExcluded(endpoint, variable(environment, "NO_PROXY"))) {
      return Optional.empty();
    }
    UsageException invalid =
        new UsageException(name + " must be http://[USER:PASSWORD@]HOST[:PORT]");
    URI proxy;
    try {
      proxy = new URI(value.contains("://") ? value : "http://" + value);
    } catch (URISyntaxException e) {
      throw invalid;
    }
    if (!"http".equalsIgnoreCase(proxy.getScheme())
        || proxy.getHost() == null
        || proxy.getPort() > 65_535) {
      throw invalid;
    }
    return Optional.of(
        new WebhookProxy(
            new InetSocketAddress(proxy.getHost(), port(proxy)),
            Optional.ofNullable(proxy.getUserInfo())
                .map(user -> "Basic " + Base64.getEncoder().encodeToString(user.getBytes(UTF_8)))));
  }

  private static String variable(Map<String, String> environment, String name) {
    return environment
        .getOrDefault(name.toLowerCase(Locale.ROOT), environment.getOrDefault(name, ""))
        .strip();
  }

  /** An entry is "*", or a host or domain with an optional port. */
  private static boolean isExcluded(URI endpoint, String noProxy) {
    String host = "." + endpoint.getHost().toLowerCase(Locale.ROOT).replaceAll("[\\[\\]]", "");
    return Stream.of(noProxy.toLowerCase(Locale.ROOT).split("[,\\s]+", -1))
        .anyMatch(entry -> {
          String domain = "." + entry.replaceAll("^\\*?\\.|[\\[\\]]", "");
          return entry.equals("*")
              || host.endsWith(domain)
              || (host + ":" + port(endpoint)).endsWith(domain);
        });
  }

  private static int port(URI uri) {
    return uri.getPort() >= 0
        ? uri.getPort()
        : "https".equalsIgnoreCase(uri.getScheme()) ? 443 : 80;
  }
}
