package io.varve.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.client.TlsOptions;
import io.varve.config.HostAndPort;
import io.varve.gateway.endpoints.Http;
import io.varve.gateway.identity.IdentityOptions;
import io.varve.http.AdminOptions;
import io.varve.testing.Ports;
import java.net.URI;
import java.util.List;
import org.junit.jupiter.api.Test;

/** SecuredClusterTest covers the port with the cluster's certificates. */
class AdminPortTest {
  private final GatewayConfig config =
      GatewayConfig.of(List.of(Ports.reserveAddress()), IdentityOptions.open());

  @Test
  void metricsAreOnlyOnTheAdminPort() {
    try (Gateway gateway = Gateway.start(config)) {
      HostAndPort admin = gateway.adminAddress().orElseThrow();

      assertThat(admin.isLoopback()).isTrue();
      assertThat(new Http(URI.create("http://" + admin.text())).get("/metrics").text())
          .contains("varve_gateway_streams_open 0");
      assertThat(new Http(gateway.uri()).get("/metrics").status()).isEqualTo(404);
    }
  }

  @Test
  void securedClustersMetricsStayOffTheNetworkWithoutCertificates() {
    GatewayConfig exposed =
        config.toBuilder()
            .clusterTls(TlsOptions.systemTrust())
            .adminPort(AdminOptions.builder().listen(new HostAndPort("0.0.0.0", 0)).build())
            .build();

    assertThatThrownBy(() -> Gateway.start(exposed).close())
        .hasMessageContainingAll("adminListen", "cluster.trustedCertificates");
  }
}
