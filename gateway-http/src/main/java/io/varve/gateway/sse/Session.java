package io.varve.gateway.sse;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.RequestHeadersBuilder;
import io.varve.gateway.http.Caller;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;

/** The streams opened with the same credentials. Confined to the stream thread. */
final class Session {
  private static final Duration RENEWAL_TIME = Duration.ofSeconds(12);

  final RequestHeaders credentials;
  final Set<ClientStream> streams = new LinkedHashSet<>();
  private Caller caller;
  long checkedNanos = System.nanoTime();
  boolean checking;

  Session(RequestHeaders credentials, Caller caller) {
    this.credentials = credentials;
    this.caller = caller;
  }

  /** Returns only the request's credential headers. */
  static RequestHeaders credentials(RequestHeaders headers) {
    RequestHeadersBuilder kept = RequestHeaders.builder(HttpMethod.GET, "/v1/stream");
    headers
        .getAll(HttpHeaderNames.AUTHORIZATION)
        .forEach(value -> kept.add(HttpHeaderNames.AUTHORIZATION, value));
    headers
        .getAll(HttpHeaderNames.COOKIE)
        .forEach(value -> kept.add(HttpHeaderNames.COOKIE, value));
    return kept.build();
  }

  Caller caller() {
    return caller;
  }

  void confirmed(Caller again) {
    caller = again;
  }

  Optional<Instant> expires() {
    return caller.expires();
  }

  /** Whether the token is renewable and due for renewal. */
  boolean isEnding(Instant now) {
    return caller.renewable() && expires().filter(now.plus(RENEWAL_TIME)::isAfter).isPresent();
  }
}
