package io.varve.config;

import io.grpc.netty.shaded.io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;

/**
 * An address, HOST:PORT.
 *
 * @param host a host name or IP address; IPv6 without brackets
 * @param port 1 to 65535; in a bind address, 0 means any free port
 */
public record HostAndPort(String host, int port) {

  /**
   * Parses an advertised address. IPv6 requires brackets.
   *
   * @throws IllegalArgumentException if the text is malformed
   */
  public static HostAndPort parse(String text) {
    HostAndPort address = parse(text, 1);
    if (address.host.indexOf(':') >= 0 && !text.startsWith("[")) {
      throw new IllegalArgumentException(
          "an IPv6 address must be in brackets: '" + address.text() + "', not '" + text + "'");
    }
    return address;
  }

  /**
   * Parses a bind address. IPv6 brackets are optional, since no other program reads it.
   *
   * @param minPort 1, or 0 to allow any free port
   * @throws IllegalArgumentException if the text is malformed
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
            "the port must be " + minPort + " to 65535: '" + text + "'");
      }
      return new HostAndPort(host, port);
    } catch (NumberFormatException e) {
      throw new IllegalArgumentException("not HOST:PORT: '" + text + "'", e);
    }
  }

  /** Whether only this machine can connect. Resolves a host name. */
  public boolean isLoopback() {
    InetAddress address = new InetSocketAddress(host, 0).getAddress();
    return address != null && address.isLoopbackAddress();
  }

  /** Formats as HOST:PORT, with brackets for IPv6. */
  public String text() {
    return (host.indexOf(':') < 0 ? host : "[" + host + "]") + ":" + port;
  }
}
