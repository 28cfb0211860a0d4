package io.varve.gateway;

import com.codahale.metrics.MetricRegistry;
import io.varve.client.TlsOptions;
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

  static void register(MetricRegistry registry, GatewayConfig config) {
    List<ReloadingKeyManager> own = new ArrayList<>();
    List<ReloadingTrustManager> trusted = new ArrayList<>();
    config
        .tls()
        .ifPresent(
            tls -> own.add(new ReloadingKeyManager(tls.certificateChain(), tls.privateKey())));
    config
        .clusterTls()
        .ifPresent(
            tls ->
                tls.certificateChain()
                    .ifPresent(
                        chain ->
                            own.add(
                                new ReloadingKeyManager(chain, tls.privateKey().orElseThrow()))));
    Stream.of(
            config.tls().flatMap(TlsFiles::trustedCertificates),
            config.clusterTls().flatMap(TlsOptions::trustedCertificates))
        .filter(Optional::isPresent)
        .forEach(file -> trusted.add(ReloadingTrustManager.of(file)));
    registry.registerGauge(
        "varve_gateway_certificate_expiry_time_seconds",
        () -> CertificateExpiry.ofCertificates(own.stream()));
    registry.registerGauge(
        "varve_gateway_authority_expiry_time_seconds",
        () -> CertificateExpiry.ofAuthorities(own.stream(), trusted.stream()));
  }
}
