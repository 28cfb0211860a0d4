package io.varve.http;

import io.grpc.netty.shaded.io.netty.util.NetUtil;
import java.net.InetAddress;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Keeps the pages of foreign sites away from a port that trusts its callers for being local. Such a
 * page can make its own name resolve to the port's address (DNS rebinding), which shows in {@code
 * Host}, or send a request that needs no preflight, which shows in {@code Origin}.
 *
 * @param names host names or addresses that are trusted in addition to the local ones
 */
public record AllowedHosts(Set<String> names) {
  /** Trusts only local names. */
  public static final AllowedHosts LOCAL = new AllowedHosts(Set.of());

  private static final String HOST = "\\[[0-9a-f:.]+]|[a-z0-9_.-]*[a-z0-9_-]";

  /** Not {@link java.net.URI}, which refuses the underscores in Compose's names. */
  private static final Pattern AUTHORITY = Pattern.compile("(" + HOST + ")\\.?(:[0-9]{1,5})?");

  public AllowedHosts {
    names = names.stream().map(AllowedHosts::requireHost).collect(Collectors.toUnmodifiableSet());
  }

  /** Whether a {@code Host} header is listed, or is one that no site on the internet can have. */
  public boolean allowsHost(String authority) {
    return hostOf(authority)
        .filter(host ->
            isTrusted(host)
                || address(host).isPresent()
                || !host.contains(".")
                || host.endsWith(".internal"))
        .isPresent();
  }

  /**
   * Whether an {@code Origin} header is that of a page from this machine, from a listed host, or
   * from the host that the request is for. Any site can have an IP address as its origin.
   *
   * @param authority the request's {@code Host} header
   */
  public boolean allowsOrigin(String origin, String authority) {
    int scheme = origin.indexOf("://");
    return scheme > 0
        && hostOf(origin.substring(scheme + 3))
            .filter(host -> isTrusted(host) || hostOf(authority).equals(Optional.of(host)))
            .isPresent();
  }

  private boolean isTrusted(String host) {
    return names.contains(host)
        || host.equals("localhost")
        || host.endsWith(".localhost")
        || address(host).filter(InetAddress::isLoopbackAddress).isPresent();
  }

  private static Optional<InetAddress> address(String host) {
    return Optional.ofNullable(NetUtil.createInetAddressFromIpAddressString(host));
  }

  private static Optional<String> hostOf(String authority) {
    Matcher parts = AUTHORITY.matcher(authority.toLowerCase(Locale.ROOT));
    return parts.matches() ? Optional.of(parts.group(1)) : Optional.empty();
  }

  private static String requireHost(String name) {
    String host = name.toLowerCase(Locale.ROOT);
    if (!host.matches(HOST)) {
      throw new IllegalArgumentException(
          "'"
              + name
              + "' is not a host name such as dev.example.com (no scheme, port or wildcard)");
    }
    return host;
  }
}
