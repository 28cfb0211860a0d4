package io.varve.client.internal.transport;

import java.net.URI;
import java.net.URISyntaxException;

/**
 * A node's network address.
 *
 * @param host a host name or IP address; IPv6 in brackets
 * @param port the port, 1 to 65,535
 */
public record Address(String host, int port) {

  /**
   * Parses {@code HOST:PORT}.
   *
   * @throws IllegalArgumentException if the text is malformed
   */
  public static Address parse(String text) {
    int colon = text.lastIndexOf(':');
    String host = colon < 0 ? "" : text.substring(0, colon);
    boolean bracketed = host.startsWith("[") && host.endsWith("]");
    if (host.isEmpty() || (host.indexOf(':') >= 0 && !bracketed)) {
      throw new IllegalArgumentException("a target must be HOST:PORT, not '" + text + "'");
    }
    requireConnectable(host, text);
    try {
      int port = Integer.parseInt(text.substring(colon + 1));
      if (port >= 1 && port <= 65_535) {
        return new Address(host, port);
      }
    } catch (NumberFormatException notANumber) {
      // Reported below.
    }
    throw new IllegalArgumentException("a target's port must be 1 to 65535: '" + text + "'");
  }

  /** Applies gRPC's rule for hosts, which would otherwise fail the first call. */
  private static void requireConnectable(String host, String text) {
    try {
      var _ = new URI(null, null, host, -1, null, null, null);
    } catch (URISyntaxException invalid) {
      throw new IllegalArgumentException(
          "a target's host must be an IP address or a valid name, without _ or spaces: '"
              + text
              + "'",
          invalid);
    }
  }

  @Override
  public String toString() {
    return host + ":" + port;
  }
}
