package io.varve.gateway;

import com.google.auto.value.AutoBuilder;
import io.varve.client.ClusterOptions;
import io.varve.client.TlsOptions;
import io.varve.gateway.endpoints.Limits;
import io.varve.gateway.http.Access;
import io.varve.gateway.identity.Grants;
import io.varve.gateway.identity.IdentityMode;
import io.varve.gateway.identity.IdentityOptions;
import io.varve.gateway.sse.StreamOptions;
import io.varve.http.AdminOptions;
import io.varve.http.AllowedHosts;
import io.varve.sources.LogNames;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * A gateway's configuration. Immutable.
 *
 * @param listen the bind address; port 0 picks a free port
 * @param adminPort the port that serves the gateway's metrics
 * @param targets cluster nodes, each {@code HOST:PORT}; at least one
 * @param admin the nodes' admin addresses, each {@code [https://]HOST:PORT}, scraped for {@code
 *     /v1/stats}; at most 64
 * @param log the log for requests that name none; empty means {@code default}
 * @param tls the server certificate; empty for plaintext
 * @param allowedOrigins the CORS origins, exactly as browsers send them ({@code
 *     https://app.example.com}) or with {@code :*} for any port
 * @param allowedHosts the names that a gateway answers to if it trusts every caller
 * @param clusterTls TLS settings for connections to the cluster; empty for plaintext
 * @param clusterToken the access token sent to the cluster, if any
 * @param deadline the deadline of cluster calls, including retries
 * @param identity authentication settings
 * @param streams stream limits
 * @param limits request and connection limits
 * @param drain the time that open requests and streams get to finish at shutdown
 * @param otherLogs other logs that requests may name: names, prefixes ending in {@code .}, {@code
 *     -} or {@code _}, or {@code *} for all
 * @param otherClusters further clusters in which logs are looked up
 */
public record GatewayConfig(
    InetSocketAddress listen,
    AdminOptions adminPort,
    List<String> targets,
    List<String> admin,
    String log,
    Optional<TlsFiles> tls,
    Set<String> allowedOrigins,
    AllowedHosts allowedHosts,
    Optional<TlsOptions> clusterTls,
    Optional<String> clusterToken,
    Duration deadline,
    IdentityOptions identity,
    StreamOptions streams,
    Limits limits,
    Duration drain,
    List<String> otherLogs,
    List<ClusterOptions> otherClusters) {

  private static final int MAX_ADMIN = 64;

  public GatewayConfig {
    targets = List.copyOf(targets);
    admin = List.copyOf(admin);
    allowedOrigins = Set.copyOf(allowedOrigins);
    if (targets.isEmpty()) {
      throw new IllegalArgumentException("targets: at least one node is required");
    }
    if (admin.size() > MAX_ADMIN) {
      throw new IllegalArgumentException(
          "admin: at most " + MAX_ADMIN + " addresses are allowed, got " + admin.size());
    }
    admin.forEach(address -> requireAddress(address.replaceFirst("^https://", "")));
    allowedOrigins.forEach(GatewayConfig::requireOrigin);
    otherLogs = Grants.everything().in(otherLogs).logs();
    otherClusters = List.copyOf(otherClusters);
  }

  /** Returns {@link #otherLogs} in the form that {@link LogNames#include} expects. */
  List<String> servedLogs() {
    return otherLogs.contains(Grants.EVERYTHING) ? List.of("") : otherLogs;
  }

  /** Whether whoever reaches the gateway may do anything. */
  boolean trustsEveryCaller() {
    return identity.mode() == IdentityMode.OPEN
        || identity.administrators().contains(Access.EVERY_CLIENT);
  }

  /** Returns the default configuration for the given nodes. */
  public static GatewayConfig of(List<String> targets, IdentityOptions identity) {
    return new AutoBuilder_GatewayConfig_Builder()
        .listen(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
        .adminPort(AdminOptions.defaults())
        .targets(targets)
        .admin(List.of())
        .log("")
        .allowedOrigins(Set.of())
        .allowedHosts(AllowedHosts.LOCAL)
        .deadline(Duration.ofSeconds(10))
        .identity(identity)
        .streams(StreamOptions.defaults())
        .limits(Limits.defaults())
        .drain(Duration.ofSeconds(10))
        .otherLogs(List.of())
        .otherClusters(List.of())
        .build();
  }

  public Builder toBuilder() {
    return new AutoBuilder_GatewayConfig_Builder(this);
  }

  private static void requireAddress(String address) {
    int colon = address.lastIndexOf(':');
    boolean whole = colon > 0 && address.substring(colon + 1).matches("[1-9][0-9]{0,4}");
    if (!whole || !address.substring(0, colon).matches("[^:]+|\\[.+\\]")) {
      throw new IllegalArgumentException(
          "admin: '" + address + "' is not HOST:PORT (put an IPv6 address in brackets)");
    }
  }

  private static void requireOrigin(String origin) {
    boolean exact;
    try {
      URI uri =
          URI.create(origin.endsWith(":*") ? origin.substring(0, origin.length() - 2) : origin);
      exact =
          uri.getScheme() != null
              && uri.getHost() != null
              && uri.getRawPath().isEmpty()
              && uri.getRawQuery() == null
              && uri.getRawFragment() == null
              && uri.getRawUserInfo() == null;
    } catch (IllegalArgumentException e) {
      exact = false;
    }
    if (!exact) {
      throw new IllegalArgumentException(
          "allowedOrigins: '"
              + origin
              + "' is not an origin such as https://app.example.com (no path; the only wildcard"
              + " is :* for any port)");
    }
  }

  @AutoBuilder
  public interface Builder {
    Builder listen(InetSocketAddress value);

    Builder adminPort(AdminOptions value);

    Builder targets(List<String> value);

    Builder admin(List<String> value);

    Builder log(String value);

    Builder tls(TlsFiles value);

    Builder allowedOrigins(Set<String> value);

    Builder allowedHosts(AllowedHosts value);

    Builder clusterTls(TlsOptions value);

    Builder clusterToken(String value);

    Builder deadline(Duration value);

    Builder identity(IdentityOptions value);

    Builder streams(StreamOptions value);

    Builder limits(Limits value);

    Builder drain(Duration value);

    Builder otherLogs(List<String> value);

    Builder otherClusters(List<ClusterOptions> value);

    GatewayConfig build();
  }
}
