package io.varve.gateway;

import io.varve.client.ClusterOptions;
import io.varve.client.TlsOptions;
import io.varve.gateway.http.Limits;
import io.varve.gateway.identity.Grants;
import io.varve.gateway.identity.IdentityOptions;
import io.varve.gateway.sse.StreamOptions;
import io.varve.sources.LogNames;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * A gateway's configuration. Immutable.
 *
 * @param listen the bind address; port 0 picks a free port. Default {@code 127.0.0.1:0}
 * @param targets cluster nodes, each {@code HOST:PORT}; at least one
 * @param admin the nodes' admin addresses, each {@code [https://]HOST:PORT}, scraped for {@code
 *     /v1/stats}; at most 64. Default none
 * @param log the log for requests that name none; empty means {@code default}
 * @param tls the server certificate; empty for plaintext. Default empty
 * @param allowedOrigins the CORS origins, exactly as browsers send them ({@code
 *     https://app.example.com}) or with {@code :*} for any port. Default none
 * @param clusterTls TLS settings for connections to the cluster; empty for plaintext
 * @param clusterToken the access token sent to the cluster, if any
 * @param deadline the deadline of cluster calls, including retries; up to 20 s. Default 10 s
 * @param identity authentication settings
 * @param streams stream limits
 * @param limits request and connection limits
 * @param drain the time that open requests and streams get to finish at shutdown; up to 1 min.
 *     Default 10 s
 * @param otherLogs other logs that requests may name: names, prefixes ending in {@code .}, {@code
 *     -} or {@code _}, or {@code *} for all. Default none
 * @param otherClusters further clusters in which logs are looked up. Default none
 */
public record GatewayConfig(
    InetSocketAddress listen,
    List<String> targets,
    List<String> admin,
    String log,
    Optional<TlsFiles> tls,
    Set<String> allowedOrigins,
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
  private static final Duration MAX_DEADLINE = Duration.ofSeconds(20);
  private static final Duration MAX_DRAIN = Duration.ofMinutes(1);

  public GatewayConfig {
    Objects.requireNonNull(listen, "listen");
    targets = List.copyOf(targets);
    admin = List.copyOf(admin);
    Objects.requireNonNull(log, "log");
    Objects.requireNonNull(tls, "tls");
    allowedOrigins = Set.copyOf(allowedOrigins);
    Objects.requireNonNull(clusterTls, "clusterTls");
    Objects.requireNonNull(clusterToken, "clusterToken");
    Objects.requireNonNull(identity, "identity");
    Objects.requireNonNull(streams, "streams");
    Objects.requireNonNull(limits, "limits");
    if (targets.isEmpty()) {
      throw new IllegalArgumentException("targets: at least one node is required");
    }
    if (admin.size() > MAX_ADMIN) {
      throw new IllegalArgumentException(
          "admin: at most " + MAX_ADMIN + " addresses are allowed, got " + admin.size());
    }
    admin.forEach(address -> requireAddress(address.replaceFirst("^https://", "")));
    allowedOrigins.forEach(GatewayConfig::requireOrigin);
    requireWithin(deadline, MAX_DEADLINE, "deadline");
    requireWithin(drain, MAX_DRAIN, "drain");
    otherLogs = Grants.everything().in(otherLogs).logs();
    otherClusters = List.copyOf(otherClusters);
  }

  /** Creates a configuration for one cluster. */
  public GatewayConfig(
      InetSocketAddress listen,
      List<String> targets,
      List<String> admin,
      String log,
      Optional<TlsFiles> tls,
      Set<String> allowedOrigins,
      Optional<TlsOptions> clusterTls,
      Optional<String> clusterToken,
      Duration deadline,
      IdentityOptions identity,
      StreamOptions streams,
      Limits limits,
      Duration drain,
      List<String> otherLogs) {
    this(
        listen,
        targets,
        admin,
        log,
        tls,
        allowedOrigins,
        clusterTls,
        clusterToken,
        deadline,
        identity,
        streams,
        limits,
        drain,
        otherLogs,
        List.of());
  }

  /** Creates a configuration that serves a single log. */
  public GatewayConfig(
      InetSocketAddress listen,
      List<String> targets,
      List<String> admin,
      String log,
      Optional<TlsFiles> tls,
      Set<String> allowedOrigins,
      Optional<TlsOptions> clusterTls,
      Optional<String> clusterToken,
      Duration deadline,
      IdentityOptions identity,
      StreamOptions streams,
      Limits limits,
      Duration drain) {
    this(
        listen,
        targets,
        admin,
        log,
        tls,
        allowedOrigins,
        clusterTls,
        clusterToken,
        deadline,
        identity,
        streams,
        limits,
        drain,
        List.of());
  }

  /** Returns {@link #otherLogs} in the form that {@link LogNames#include} expects. */
  List<String> servedLogs() {
    return otherLogs.contains(Grants.EVERYTHING) ? List.of("") : otherLogs;
  }

  /** Returns the default configuration for the given nodes. */
  public static GatewayConfig of(List<String> targets, IdentityOptions identity) {
    return new GatewayConfig(
        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
        targets,
        List.of(),
        "",
        Optional.empty(),
        Set.of(),
        Optional.empty(),
        Optional.empty(),
        Duration.ofSeconds(10),
        identity,
        StreamOptions.defaults(),
        Limits.defaults(),
        Duration.ofSeconds(10));
  }

  /** Returns a copy with the given bind address. */
  public GatewayConfig withListen(InetSocketAddress address) {
    return with(copy -> copy.listen = address);
  }

  /** Returns a copy that scrapes node metrics from these admin addresses. */
  public GatewayConfig withAdmin(List<String> addresses) {
    return with(copy -> copy.admin = addresses);
  }

  /** Returns a copy that uses this log for requests that name none. */
  public GatewayConfig withLog(String name) {
    return with(copy -> copy.log = name);
  }

  /** Returns a copy that also serves these logs. */
  public GatewayConfig withOtherLogs(List<String> named) {
    return with(copy -> copy.otherLogs = named);
  }

  /** Returns a copy that also looks for logs in these clusters, and follows their moves. */
  public GatewayConfig withOtherClusters(List<ClusterOptions> clusters) {
    return with(copy -> copy.otherClusters = clusters);
  }

  /** Returns a copy that serves HTTPS. */
  public GatewayConfig withTls(TlsFiles files) {
    return with(copy -> copy.tls = Optional.of(files));
  }

  /** Returns a copy with the given CORS origins. */
  public GatewayConfig withAllowedOrigins(Set<String> origins) {
    return with(copy -> copy.allowedOrigins = origins);
  }

  /** Returns a copy that connects to the cluster over TLS. */
  public GatewayConfig withClusterTls(TlsOptions options) {
    return with(copy -> copy.clusterTls = Optional.of(options));
  }

  /** Returns a copy that sends this token to the cluster. */
  public GatewayConfig withClusterToken(String token) {
    return with(copy -> copy.clusterToken = Optional.of(token));
  }

  /** Returns a copy with the given deadline for cluster calls. */
  public GatewayConfig withDeadline(Duration time) {
    return with(copy -> copy.deadline = time);
  }

  /** Returns a copy with the given authentication settings. */
  public GatewayConfig withIdentity(IdentityOptions options) {
    return with(copy -> copy.identity = options);
  }

  /** Returns a copy with the given stream limits. */
  public GatewayConfig withStreams(StreamOptions options) {
    return with(copy -> copy.streams = options);
  }

  /** Returns a copy with the given limits. */
  public GatewayConfig withLimits(Limits others) {
    return with(copy -> copy.limits = others);
  }

  /** Returns a copy with the given drain timeout. */
  public GatewayConfig withDrain(Duration time) {
    return with(copy -> copy.drain = time);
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

  private static void requireWithin(Duration time, Duration max, String name) {
    if (time.isNegative() || time.isZero() || time.compareTo(max) > 0) {
      throw new IllegalArgumentException(
          name + " must be above 0 and at most " + max.toSeconds() + " s: " + time);
    }
  }

  private GatewayConfig with(Consumer<Copy> change) {
    Copy copy = new Copy(this);
    change.accept(copy);
    return copy.build();
  }

  /** A mutable copy for the {@code with} methods. */
  private static final class Copy {
    private InetSocketAddress listen;
    private List<String> targets;
    private List<String> admin;
    private String log;
    private Optional<TlsFiles> tls;
    private Set<String> allowedOrigins;
    private Optional<TlsOptions> clusterTls;
    private Optional<String> clusterToken;
    private Duration deadline;
    private IdentityOptions identity;
    private StreamOptions streams;
    private Limits limits;
    private Duration drain;
    private List<String> otherLogs;
    private List<ClusterOptions> otherClusters;

    private Copy(GatewayConfig of) {
      listen = of.listen;
      targets = of.targets;
      admin = of.admin;
      log = of.log;
      tls = of.tls;
      allowedOrigins = of.allowedOrigins;
      clusterTls = of.clusterTls;
      clusterToken = of.clusterToken;
      deadline = of.deadline;
      identity = of.identity;
      streams = of.streams;
      limits = of.limits;
      drain = of.drain;
      otherLogs = of.otherLogs;
      otherClusters = of.otherClusters;
    }

    private GatewayConfig build() {
      return new GatewayConfig(
          listen,
          targets,
          admin,
          log,
          tls,
          allowedOrigins,
          clusterTls,
          clusterToken,
          deadline,
          identity,
          streams,
          limits,
          drain,
          otherLogs,
          otherClusters);
    }
  }
}
