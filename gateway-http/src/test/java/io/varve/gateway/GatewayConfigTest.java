package io.varve.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.gateway.identity.IdentityOptions;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class GatewayConfigTest {
  private static final GatewayConfig CONFIG =
      GatewayConfig.of(List.of("127.0.0.1:9000"), IdentityOptions.open());

  @Test
  void defaultsListenOnLoopbackAndAllowNoOrigins() {
    assertThat(CONFIG.listen().getAddress().isLoopbackAddress()).isTrue();
    assertThat(CONFIG.allowedOrigins()).isEmpty();
    assertThat(CONFIG.admin()).isEmpty();
    assertThat(CONFIG.tls()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "*",
        "",
        "https://a.org/",
        "https://*.a.org/x",
        "a.org",
        "https://u@a.org",
        "https://*:*",
        "null"
      })
  void wildcardHostOrMalformedOriginIsRejected(String origin) {
    assertThatThrownBy(() -> CONFIG.toBuilder().allowedOrigins(Set.of(origin)).build())
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("allowedOrigins");
  }

  @Test
  void originWithWildcardPortIsAccepted() {
    assertThat(
            CONFIG.toBuilder()
                .allowedOrigins(Set.of("http://localhost:*"))
                .build()
                .allowedOrigins())
        .containsExactly("http://localhost:*");
  }

  @Test
  void invalidValueErrorNamesSetting() {
    assertThatThrownBy(() -> GatewayConfig.of(List.of(), IdentityOptions.open()))
        .hasMessageContaining("targets");
    assertThatThrownBy(() -> CONFIG.toBuilder().admin(List.of("host")).build())
        .hasMessageContaining("admin");
  }

  @Test
  void eachSettingChangesOnlyItself() {
    GatewayConfig other =
        CONFIG.toBuilder()
            .allowedOrigins(Set.of("https://a.org"))
            .log("l")
            .clusterToken("t")
            .drain(Duration.ofSeconds(1))
            .build();

    assertThat(other.allowedOrigins()).containsExactly("https://a.org");
    assertThat(other.log()).isEqualTo("l");
    assertThat(other.clusterToken()).contains("t");
    assertThat(other.drain()).isEqualTo(Duration.ofSeconds(1));
    assertThat(other.targets()).isEqualTo(CONFIG.targets());
    assertThat(other.limits()).isEqualTo(CONFIG.limits());
  }
}
