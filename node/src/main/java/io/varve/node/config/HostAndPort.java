package io.varve.node.config;

import io.grpc.netty.shaded.io.netty.util.NetUtil;

/**
 * An address, HOST:PORT.
 *
 * @param host a name or an address; an IPv6 address without its brackets
 * @param port 1 to 65535; to listen on, also 0 = any free one
 */
public record HostAndPort(String host, int port) {

  /**
   * Reads an address that others connect to. An IPv6 address stands in brackets.
   *
   * @throws IllegalArgumentException if it is none
   */
  public static HostAndPort parse(String text) {
    HostAndPort address = parse(text, 1);
    if (address.host.indexOf(':') >= 0 && !text.startsWith("[")) {
      throw new IllegalArgumentException(
          "an IPv6 address stands in brackets: '" + address.text() + "', not '" + text + "'");
    }
    return address;
  }

  /**
   * Reads an address to listen on. Nobody else reads it, so an IPv6 address may lack its brackets.
   *
   * @param minPort 1, or 0 where any free port will do
   * @throws IllegalArgumentException if it is none
   */
  public static HostAndPort parseListen(String text, int minPort) {
    return parse(text, minPort);
  }

  private static HostAndPort parse(String text, int minPort) {
    int colon = text.lastIndexOf(':');
    if (colon <= 0) {
      throw new IllegalArgumentException("not HOST:PORT: '" + text + "'");
    }
    String host = text.substring(0, colon);
    boolean bracketed = host.startsWith("[") && host.endsWith("]");
    if (bracketed) {
      host = host.substring(1, host.length() - 1);
    }
    if ((bracketed || host.indexOf(':') >= 0) && !NetUtil.isValidIpV6Address(host)) {
      throw new IllegalArgumentException("not HOST:PORT, nor [IPv6 address]:PORT: '" + text + "'");
    }
    try {
      int port = Integer.parseInt(text.substring(colon + 1));
      if (port < minPort || port > 65_535) {
        throw new IllegalArgumentException(
            "the port is not " + minPort + " to 65535: '" + text + "'");
      }
      return new HostAndPort(host, port);
    } catch (NumberFormatException e) {
      throw new IllegalArgumentException("not HOST:PORT: '" + text + "'", e);
    }
  }

  /** HOST:PORT, an IPv6 address in its brackets. */
  public String text() {
    return (host.indexOf(':') < 0 ? host : "[" + host + "]") + ":" + port;
  }
}
