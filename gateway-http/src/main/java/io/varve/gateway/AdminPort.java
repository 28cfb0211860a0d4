package io.varve.gateway;

import io.varve.client.TlsOptions;
import io.varve.config.HostAndPort;
import io.varve.http.AdminServer;
import io.varve.metrics.Metrics;
import io.varve.tls.ReloadingKeyManager;
import io.varve.tls.ReloadingTrustManager;
import io.varve.tls.ServerTls;
import java.util.Map;
import java.util.Optional;

/** Serves a gateway's metrics, to the holders of the cluster's certificates if it has TLS. */
final class AdminPort {
  private AdminPort() {}

  /** Returns the running server; empty if the port is disabled. */
  static Optional<AdminServer> start(GatewayConfig config, Metrics registry) {
    return config
        .adminPort()
        .listen()
        .map(listen ->
            AdminServer.start(
                listen, config.adminPort(), tls(config, listen), Map.of(), registry::text));
  }

  private static Optional<ServerTls> tls(GatewayConfig config, HostAndPort listen) {
    if (config.clusterTls().isEmpty()) {
      return Optional.empty();
    }
    TlsOptions cluster = config.clusterTls().get();
    Optional<ReloadingKeyManager> own =
        cluster
            .certificateChain()
            .map(chain -> new ReloadingKeyManager(chain, cluster.privateKey().orElseThrow()))
            .or(() ->
                config
                    .tls()
                    .map(tls -> new ReloadingKeyManager(tls.certificateChain(), tls.privateKey())));
    // The system's CAs would admit anybody.
    if (own.isPresent() && cluster.trustedCertificates().isPresent()) {
      return Optional.of(
          new ServerTls(own.get(), ReloadingTrustManager.of(cluster.trustedCertificates()), true));
    }
    if (!listen.isLoopback()) {
      throw new IllegalArgumentException(
          "adminListen: "
              + listen.text()
              + " would serve a secured cluster's metrics to anybody; set"
              + " cluster.trustedCertificates, cluster.certificateChain and cluster.privateKey, or"
              + " use a loopback address");
    }
    return Optional.empty();
  }
}
