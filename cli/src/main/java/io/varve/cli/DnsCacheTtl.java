package io.varve.cli;

import java.security.Security;

/**
 * Shortens DNS caching in this process. By default the JVM caches an address for 30 seconds and a
 * failed lookup for 10, and gRPC caches addresses for another 30. A node that restarts at a new
 * address would be unreachable for that long.
 */
final class DnsCacheTtl {

  private static final String TTL = "networkaddress.cache.ttl";
  private static final String NEGATIVE_TTL = "networkaddress.cache.negative.ttl";

  /** TTL in seconds. Names are resolved only on connect, so DNS load stays low. */
  private static final String BRIEFLY = "2";

  private DnsCacheTtl() {}

  /** Lowers the TTLs unless the operator has set them. Must precede the first lookup. */
  static void shorten() {
    if (Security.getProperty(TTL) != null
        || System.getProperty("sun.net.inetaddr.ttl") != null
        || System.getProperty(TTL) != null) {
      return;
    }
    Security.setProperty(TTL, BRIEFLY);
    // gRPC reads the system property.
    System.setProperty(TTL, BRIEFLY);
    // The JDK ships with this property set to 10.
    if ("10".equals(Security.getProperty(NEGATIVE_TTL))) {
      Security.setProperty(NEGATIVE_TTL, BRIEFLY);
    }
  }
}
