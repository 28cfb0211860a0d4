package io.varve.cli;

import java.security.Security;

/**
 * How long this process believes where a host name led. By default a JVM keeps an address for 30
 * seconds and "no such host" for 10, and gRPC keeps addresses for 30 more: for so long it would
 * look at the old address for a node that has returned under another.
 */
final class NameCache {

  private static final String TTL = "networkaddress.cache.ttl";
  private static final String NEGATIVE_TTL = "networkaddress.cache.negative.ttl";

  /** In seconds. Names are only looked up to connect, so nobody is asked often. */
  private static final String BRIEFLY = "2";

  private NameCache() {}

  /** Shortens it, unless the operator has set it. Of no effect once a name was looked up. */
  static void shorten() {
    if (Security.getProperty(TTL) != null
        || System.getProperty("sun.net.inetaddr.ttl") != null
        || System.getProperty(TTL) != null) {
      return;
    }
    Security.setProperty(TTL, BRIEFLY);
    // gRPC's own.
    System.setProperty(TTL, BRIEFLY);
    // The JDK comes with this one set, to 10.
    if ("10".equals(Security.getProperty(NEGATIVE_TTL))) {
      Security.setProperty(NEGATIVE_TTL, BRIEFLY);
    }
  }
}
