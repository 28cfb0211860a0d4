package io.varve.gateway.whole;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.gateway.endpoints.Http;
import io.varve.gateway.sse.Http1Sse;
import io.varve.testing.Eventually;
import java.util.Optional;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Requests are counted, whichever part of the gateway answers them. */
class RequestMetricsTest extends WholeGatewayTest {

  private boolean counted(String route, int status) {
    String metrics = metrics();
    return metrics.contains(
            "varve_gateway_requests_total{route=\"" + route + "\",status=\"" + status + "\"} ")
        && metrics.contains("varve_gateway_request_seconds_count{route=\"" + route + "\"} ");
  }

  @Test
  void requestsForTokensAreCounted() {
    assertThat(http.get("/v1/identity").status()).isEqualTo(200);
    assertThat(http.post("/v1/identity/challenge", "{}").status()).isEqualTo(400);
    assertThat(http.send("DELETE", "/v1/identity/token", Optional.empty()).status()).isEqualTo(401);

    // The successful challenge and token requests come from the fixture's setup.
    Eventually.holds(() ->
        counted("identity", 200)
            && counted("identity-challenge", 200)
            && counted("identity-challenge", 400)
            && counted("identity-token", 200)
            && counted("identity-revoke", 401));
  }

  @Test
  void streamIsCountedWhenItOpens() {
    try (Http1Sse stream =
        new Http1Sse(
            gateway.port(), "?source=canvas/main", "Authorization: Bearer " + aliceToken)) {
      assertThat(stream.status()).isEqualTo(200);
      Eventually.holds(() -> counted("stream", 200));
    }
    assertThat(http.get("/v1/stream").status()).isEqualTo(401);
    Eventually.holds(() -> counted("stream", 401));
  }

  @Test
  void unsupportedStreamMethodReturns405WithAllowHeader() {
    for (String method : new String[] {"POST", "HEAD"}) {
      Http.Answer answer = asAlice.send(method, "/v1/stream", Optional.empty());
      assertThat(answer.status()).isEqualTo(405);
      assertThat(answer.header("allow")).isEqualTo("GET, OPTIONS");
    }
  }

  @Test
  void everyMetricHasAHelpTextAndDurationsHaveBuckets() {
    asOperator.get("/v1/sources");
    asOperator.get("/v1/sources");
    String bucket =
        "varve_gateway_request_duration_seconds_bucket{route=\"sources\",le=\"%s\"} 2\n";

    String text = Eventually.value(this::metrics, all -> all.contains(bucket.formatted("+Inf")));

    assertThat(text)
        .contains(bucket.formatted("60"), "# TYPE varve_gateway_stream_delivery_seconds histogram");
    Pattern.compile("# TYPE (\\w+ )")
        .matcher(text)
        .results()
        .forEach(type -> assertThat(text).contains("# HELP " + type.group(1)));
  }
}
