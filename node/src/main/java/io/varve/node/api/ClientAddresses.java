package io.varve.node.api;

import com.google.common.cache.CacheBuilder;
import com.google.common.cache.CacheLoader;
import com.google.common.cache.LoadingCache;
import io.varve.tls.ReloadingKeyManager;
import io.varve.tls.ReloadingTrustManager;
import java.security.cert.X509Certificate;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Appends a domain to the local host names advertised to clients, for those that lack it in their
 * DNS search path. Nodes keep using short names among themselves, so the domain can be added or
 * removed in a running cluster. Thread-safe.
 */
public final class ClientAddresses {
  private static final Logger LOG = LoggerFactory.getLogger(ClientAddresses.class);

  /** The host of HOST:PORT, unless it is an IP address. */
  private static final Pattern HOST_NAME =
      Pattern.compile("(?<=^|[ ,])[\\w.-]*[A-Za-z][\\w.-]*(?=:\\d+(?:,|$))");

  private static final int MAX_REMEMBERED = 64;

  /** Caches whether a certificate covers the qualified name. */
  private record Fit(X509Certificate certificate, boolean fits) {}

  private final String domain;
  private final String ownHost;
  private final Optional<ReloadingKeyManager> own;

  /** Cached, because every response names the leader and the members. */
  private final LoadingCache<String, String> lengthened =
      CacheBuilder.newBuilder().maximumSize(MAX_REMEMBERED).build(CacheLoader.from(this::lengthen));

  private volatile @Nullable Fit fit;

  /**
   * Creates the mapping for one node.
   *
   * @param domain empty = none
   * @param ownHost the host of this node's client address
   * @param own this node's certificate. While it lacks the qualified name, which clients would then
   *     reject, short names are advertised
   */
  public ClientAddresses(String domain, String ownHost, Optional<ReloadingKeyManager> own) {
    this.domain = domain;
    this.ownHost = ownHost;
    this.own = own;
  }

  /** Rewrites each HOST:PORT in a space- or comma-separated list to its advertised form. */
  public String advertised(String addresses) {
    return domain.isEmpty() || !certificateFits() ? addresses : lengthened.getUnchecked(addresses);
  }

  private String lengthen(String addresses) {
    return HOST_NAME.matcher(addresses).replaceAll(host -> withDomain(host.group()));
  }

  private String withDomain(String host) {
    return isLocal(host) && !host.endsWith("." + domain) ? host + "." + domain : host;
  }

  /**
   * Whether a name is a single label or a sibling of this node's. Others belong to another site.
   */
  private boolean isLocal(String host) {
    String parent = parent(host);
    return parent.isEmpty()
        || parent(ownHost).equalsIgnoreCase(parent)
        || parent(ownHost).equalsIgnoreCase(parent + "." + domain);
  }

  private static String parent(String host) {
    int dot = host.indexOf('.');
    return dot < 0 ? "" : host.substring(dot);
  }

  private boolean certificateFits() {
    if (own.isEmpty()) {
      return true;
    }
    X509Certificate certificate = own.get().chain().get(0);
    Fit known = fit;
    if (known == null || !known.certificate().equals(certificate)) {
      String name = withDomain(ownHost);
      String wildcard = "*" + name.substring(name.indexOf('.'));
      known =
          new Fit(
              certificate,
              ReloadingTrustManager.names(certificate).stream()
                  .anyMatch(one -> one.equalsIgnoreCase(name) || one.equalsIgnoreCase(wildcard)));
      fit = known;
      if (!known.fits()) {
        LOG.warn("clientDomain is not used until this node's certificate has the name {}", name);
      }
    }
    return known.fits();
  }
}
