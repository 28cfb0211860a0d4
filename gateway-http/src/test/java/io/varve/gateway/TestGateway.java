package io.varve.gateway;

import com.codahale.metrics.Counter;
import com.codahale.metrics.Gauge;
import com.linecorp.armeria.client.ClientFactory;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.server.ServerBuilder;
import io.varve.client.VarveClient;
import io.varve.gateway.cluster.ServedLogs;
import io.varve.gateway.http.Authenticator;
import io.varve.gateway.http.Caller;
import io.varve.gateway.http.Problems;
import io.varve.gateway.http.Router;
import io.varve.gateway.identity.Grants;
import io.varve.gateway.identity.IdentityOptions;
import io.varve.gateway.identity.IdentityService;
import io.varve.gateway.sse.StreamOptions;
import io.varve.gateway.sse.StreamService;
import io.varve.metrics.Metrics;
import io.varve.testing.Eventually;
import java.net.URI;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * A real {@link Gateway} on a free port, whose authentication, streams and clock a test chooses.
 */
public final class TestGateway implements AutoCloseable {
  /** Grants every right to every caller, as the open mode does. */
  public static final Authenticator OPEN =
      headers ->
          CompletableFuture.completedFuture(
              new Caller(Optional.empty(), Grants.everything(), Optional.empty()));

  private final Gateway gateway;
  private Parts parts;

  private TestGateway(
      Function<GatewayParts.Maker, Gateway> start, BiFunction<ServedLogs, Metrics, Parts> factory) {
    gateway =
        start.apply((logs, metrics) -> {
          parts = factory.apply(logs, metrics);
          return parts;
        });
  }

  /** Starts a gateway without the identity and stream routes. */
  public static TestGateway start(String target, Authenticator callers) {
    return start(target, callers, config -> config);
  }

  public static TestGateway start(
      String target, Authenticator callers, UnaryOperator<GatewayConfig.Builder> change) {
    return new TestGateway(
        maker -> Gateway.start(change.apply(config(target)).build(), maker),
        (logs, metrics) -> new Parts(callers, Optional.empty(), metrics));
  }

  /** Starts a gateway that also serves streams. */
  public static TestGateway withStreams(
      Supplier<VarveClient> clients, Authenticator callers, StreamOptions options) {
    return withStreams(clients, callers, options, config -> config);
  }

  public static TestGateway withStreams(
      Supplier<VarveClient> clients,
      Authenticator callers,
      BiFunction<ServedLogs, Metrics, StreamService> streams) {
    return withClients(
        clients,
        (logs, metrics) -> new Parts(callers, Optional.of(streams.apply(logs, metrics)), metrics));
  }

  public static TestGateway withStreams(
      Supplier<VarveClient> clients,
      Authenticator callers,
      StreamOptions options,
      UnaryOperator<GatewayConfig.Builder> change) {
    return new TestGateway(
        maker -> Gateway.start(change.apply(config("unused.invalid:1")).build(), clients, maker),
        (logs, metrics) ->
            new Parts(
                callers, Optional.of(new StreamService(logs, callers, options, metrics)), metrics));
  }

  /** Starts a gateway with the identity routes and {@code /who}, which returns the caller's id. */
  public static TestGateway withIdentity(
      Supplier<VarveClient> clients, IdentityOptions options, Clock clock) {
    return withClients(
        clients,
        (logs, metrics) ->
            new Parts(new IdentityService(logs.own(), options, clock), Optional.empty(), metrics));
  }

  private static TestGateway withClients(
      Supplier<VarveClient> clients, BiFunction<ServedLogs, Metrics, Parts> factory) {
    return new TestGateway(
        maker -> Gateway.start(config("unused.invalid:1").build(), clients, maker), factory);
  }

  private static GatewayConfig.Builder config(String target) {
    return GatewayConfig.of(List.of(target), IdentityOptions.open()).toBuilder()
        .deadline(Duration.ofSeconds(20));
  }

  /** Creates a connection pool for one test's HTTP clients. */
  public static ClientFactory clientFactory() {
    return ClientFactory.builder().connectTimeout(Eventually.TIMEOUT).build();
  }

  public URI uri() {
    return gateway.uri();
  }

  public int port() {
    return gateway.port();
  }

  public IdentityService identity() {
    return (IdentityService) parts.authenticator();
  }

  public StreamService streams() {
    return parts.streams().orElseThrow();
  }

  public Metrics metrics() {
    return parts.metrics();
  }

  public long gauge(String name) {
    Gauge<?> gauge = metrics().find(name, Gauge.class).orElseThrow();
    return ((Number) gauge.getValue()).longValue();
  }

  public long counter(String name) {
    return metrics().find(name, Counter.class).orElseThrow().getCount();
  }

  @Override
  public void close() {
    try {
      // The gateway would only time out on a stream that does not end.
      parts.handOver().orTimeout(Eventually.TIMEOUT.toSeconds(), TimeUnit.SECONDS).join();
    } finally {
      gateway.close();
    }
  }

  private record Parts(
      Authenticator authenticator, Optional<StreamService> streams, Metrics metrics)
      implements GatewayParts {
    @Override
    public void addTo(ServerBuilder server, Router router) {
      if (authenticator instanceof IdentityService identity) {
        identity.addTo(server, router);
        server.service("/who", (context, request) -> who(request.headers()));
      }
      if (streams.isPresent()) {
        streams.get().addTo(server, router);
        // Do not wait for clients that a test has stalled on purpose.
        server.gracefulShutdownTimeoutMillis(0, 0);
      }
    }

    private HttpResponse who(RequestHeaders headers) {
      return HttpResponse.of(
          authenticator
              .authenticate(headers)
              .thenApply(caller -> HttpResponse.of(caller.clientId().orElse("(anybody)")))
              .exceptionally(failure -> Problems.of(failure).toResponse()));
    }

    @Override
    public CompletableFuture<Void> handOver() {
      return streams
          .map(StreamService::shutdown)
          .orElseGet(() -> CompletableFuture.completedFuture(null));
    }

    @Override
    public void close() {
      if (authenticator instanceof IdentityService identity) {
        identity.close();
      }
    }
  }
}
