package io.varve.gateway;

import io.varve.client.ClusterOptions;
import io.varve.client.TlsOptions;
import io.varve.metrics.Metrics;
import io.varve.tls.CertificateExpiry;
import io.varve.tls.ReloadingKeyManager;
import io.varve.tls.ReloadingTrustManager;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Gauges for the expiry times of the gateway's server, client and CA certificates. */
final class CertificateMetrics {
  private CertificateMetrics() {}

  static void register(Metrics registry, GatewayConfig config) {
    List<ReloadingKeyManager> own = new ArrayList<>();
    List<ReloadingTrustManager> trusted = new ArrayList<>();
    config
        .tls()
        .ifPresent(
            tls -> own.add(new ReloadingKeyManager(tls.certificateChain(), tls.privateKey())));
    List<TlsOptions> clusters =
        Stream.concat(
                Stream.of(config.clusterTls()),
                config.otherClusters().stream().map(ClusterOptions::tls))
            .flatMap(Optional::stream)
            .toList();
    for (TlsOptions tls : clusters) {
      tls.certificateChain()
          .ifPresent(
              chain -> own.add(new ReloadingKeyManager(chain, tls.privateKey().orElseThrow())));
    }
    Stream.concat(
            Stream.of(config.tls().flatMap(TlsFiles::trustedCertificates)),
            clusters.stream().map(TlsOptions::trustedCertificates))
        .filter(Optional::isPresent)
        .forEach(file -> trusted.add(ReloadingTrustManager.of(file)));
    registry.gauge(
        "varve_gateway_certificate_expiry_time_seconds",
        "When the first of the gateway's certificates ends, in seconds since 1970; 0 = it has none.",
        () -> CertificateExpiry.ofCertificates(own.stream()));
    registry.gauge(
        "varve_gateway_authority_expiry_time_seconds",
        "When the first of the gateway's authorities ends, in seconds since 1970; 0 = it has none.",
        () -> CertificateExpiry.ofAuthorities(own.stream(), trusted.stream()));
  }
}
