package io.varve.gateway.identity;

import com.linecorp.armeria.client.WebClient;
import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.RequestHeadersBuilder;
import io.varve.client.VarveClient;
import io.varve.gateway.TestGateway;
import io.varve.testing.Eventually;
import java.time.Clock;
import java.util.function.Supplier;
import tools.jackson.databind.JsonNode;

/** A {@link TestGateway} with the identity routes, and an HTTP client for them. */
final class IdentityFixture implements AutoCloseable {
  private final TestGateway gateway;
  private final WebClient http;

  IdentityFixture(Supplier<VarveClient> clients, IdentityOptions options, Clock clock) {
    gateway = TestGateway.withIdentity(clients, options, clock);
    http =
        WebClient.builder("http://127.0.0.1:" + gateway.port())
            .responseTimeout(Eventually.TIMEOUT)
            .writeTimeout(Eventually.TIMEOUT)
            .build();
  }

  IdentityService identity() {
    return gateway.identity();
  }

  Answer send(HttpMethod method, String path, String body, String... headers) {
    RequestHeadersBuilder builder = RequestHeaders.builder(method, path);
    if (!body.isEmpty()) {
      builder.contentType(MediaType.JSON);
    }
    for (int i = 0; i < headers.length; i += 2) {
      if (headers[i].equals("content-type")) {
        builder.set(headers[i], headers[i + 1]);
      } else {
        builder.add(headers[i], headers[i + 1]);
      }
    }
    return new Answer(http.execute(builder.build(), HttpData.ofUtf8(body)).aggregate().join());
  }

  Answer get(String path, String... headers) {
    return send(HttpMethod.GET, path, "", headers);
  }

  Answer who(String token) {
    return get("/who", "authorization", "Bearer " + token);
  }

  String challenge(Device device) {
    return send(HttpMethod.POST, "/v1/identity/challenge", device.challengeRequest())
        .ok()
        .get("challenge")
        .stringValue(null);
  }

  Answer exchange(Device device, String challenge) {
    return exchange(device.jwk(), challenge, device.sign("varve", challenge));
  }

  Answer exchange(String jwk, String challenge, String signature) {
    return send(
        HttpMethod.POST, "/v1/identity/token", Device.tokenRequest(jwk, challenge, signature));
  }

  /** Obtains a token for a device. */
  String token(Device device) {
    return exchange(device, challenge(device)).ok().get("token").stringValue(null);
  }

  @Override
  public void close() {
    gateway.close();
  }

  record Answer(AggregatedHttpResponse response) {

    int status() {
      return response.status().code();
    }

    JsonNode json() {
      return StrictJson.parse(response.contentUtf8());
    }

    /** The body of a response that must be 200. */
    JsonNode ok() {
      if (status() != 200) {
        throw new AssertionError(this);
      }
      return json();
    }

    /** Status and code, as in {@code 401 UNAUTHENTICATED}. */
    String problem() {
      if (status() < 400) {
        throw new AssertionError(this);
      }
      return status() + " " + json().get("code").stringValue(null);
    }

    String field() {
      return json().path("field").asString();
    }

    String detail() {
      return json().path("detail").asString();
    }

    String setCookie() {
      return response.headers().get(HttpHeaderNames.SET_COOKIE, "");
    }

    @Override
    public String toString() {
      return status() + " " + response.contentUtf8();
    }
  }
}
