package io.varve.gateway.whole;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.gateway.Gateway;
import io.varve.gateway.endpoints.Http;
import io.varve.gateway.http.Access;
import io.varve.gateway.identity.IdentityOptions;
import io.varve.http.AllowedHosts;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A gateway that trusts every caller refuses the requests of foreign sites' pages. */
class ForeignSitesTest extends WholeGatewayTest {
  private Gateway open;

  @BeforeAll
  void startOpenGateway() {
    open =
        start(config ->
            config
                .identity(IdentityOptions.open())
                .allowedHosts(new AllowedHosts(Set.of("dev.example")))
                .allowedOrigins(Set.of("https://app.example")));
  }

  @ParameterizedTest
  @ValueSource(strings = {"/v1/events", "/v1/stream", "/console/", "/nothing"})
  void foreignHostIsRefusedWithTheRemedy(String path) {
    RawHttp.Answer answer = get(open, path, "site.example:4709");

    assertThat(answer.status()).isEqualTo(403);
    assertThat(answer.text()).contains("site.example:4709", "allowedHosts");
  }

  @ParameterizedTest
  @ValueSource(strings = {"localhost:32768", "varve:4709", "10.0.0.7:4580", "dev.example"})
  void localOrListedHostIsServed(String host) {
    assertThat(get(open, "/v1/head", host).status()).isEqualTo(200);
  }

  @Test
  void probeWithoutHostIsServed() {
    assertThat(RawHttp.send(open.port(), "GET /live HTTP/1.0\r\n\r\n").getFirst().status())
        .isEqualTo(200);
  }

  @Test
  void gatewayWhoseClientsAreAllAdministratorsRefusesForeignHost() {
    IdentityOptions identity =
        identity().toBuilder().administrators(Set.of(Access.EVERY_CLIENT)).build();

    Gateway dev = start(config -> config.identity(identity));

    assertThat(get(dev, "/v1/identity", "site.example").status()).isEqualTo(403);
  }

  @Test
  void gatewayThatAuthenticatesServesAnyHost() {
    assertThat(get(gateway, "/v1/identity", "site.example").status()).isEqualTo(200);
  }

  @ParameterizedTest
  @ValueSource(strings = {"https://site.example", "http://203.0.113.7", "null"})
  void foreignOriginCannotAppend(String origin) {
    Http.Answer answer = refused("403 PERMISSION_DENIED", "Origin", () -> append(origin));

    assertThat(answer.text()).contains("allowedOrigins");
  }

  @ParameterizedTest
  @ValueSource(strings = {"http://localhost:5173", "http://dev.example", "https://app.example"})
  void localOrListedOriginAppends(String origin) {
    long before = head();

    Http.Answer answer = append(origin);

    assertThat(head()).as(answer.toString()).isGreaterThan(before);
  }

  /** Browsers send this request without a preflight. */
  private Http.Answer append(String origin) {
    return new Http(open.uri())
        .as("")
        .postAs(
            "/v1/events?source=note/1&type=Written",
            "text".getBytes(StandardCharsets.UTF_8),
            "Content-Type",
            "text/plain",
            "Origin",
            origin);
  }

  private static RawHttp.Answer get(Gateway at, String path, String host) {
    try (RawHttp connection = new RawHttp(at.port())) {
      connection.write("GET " + path + " HTTP/1.1\r\nHost: " + host + "\r\n\r\n");
      return connection.answer().orElseThrow();
    }
  }
}
