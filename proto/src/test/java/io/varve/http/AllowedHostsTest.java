package io.varve.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AllowedHostsTest {
  private final AllowedHosts hosts = new AllowedHosts(Set.of("Dev.example"));

  @ParameterizedTest
  @ValueSource(
      strings = {
        "localhost",
        "LOCALHOST.:32768",
        "shop.localhost:4709",
        "127.0.0.1:4709",
        "192.168.1.5",
        "[::1]:4709",
        "[fd00::5]",
        "varve:4709",
        "shop_varve_1:4709",
        "host.docker.internal:4709",
        "host.testcontainers.internal",
        "dev.example:4709"
      })
  void localAndListedHostsAreAllowed(String host) {
    assertThat(hosts.allowsHost(host)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "site.example:4709",
        "site.example.",
        "localhost.site.example",
        "127.0.0.1.site.example",
        "site.notlocalhost",
        "site.internal.example",
        "other.dev.example",
        "localhost@site.example",
        "localhost:4709.site.example"
      })
  void otherHostsAreRefused(String host) {
    assertThat(hosts.allowsHost(host)).isFalse();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "http://localhost:5173",
        "capacitor://localhost",
        "https://shop.localhost",
        "http://127.0.0.1:3000",
        "http://[::1]:3000",
        "http://192.168.1.5:5173",
        "https://dev.example"
      })
  void pagesOfThisMachineAndOfListedHostsAreAllowed(String origin) {
    assertThat(hosts.allowsOrigin(origin, "192.168.1.5:4709")).isTrue();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "null",
        "https://site.example",
        "http://203.0.113.7",
        "http://192.168.1.6:4709",
        "http://wiki",
        "http://localhost.site.example"
      })
  void otherPagesAreRefused(String origin) {
    assertThat(hosts.allowsOrigin(origin, "192.168.1.5:4709")).isFalse();
  }

  @ParameterizedTest
  @ValueSource(strings = {"*", "*.example", "dev.example:4709", "http://dev.example", ""})
  void onlyHostNamesCanBeListed(String name) {
    assertThatThrownBy(() -> new AllowedHosts(Set.of(name)))
        .hasMessageContaining("is not a host name");
  }
}
