package io.varve.gateway;

import com.linecorp.armeria.server.ServerBuilder;
import io.varve.gateway.cluster.ServedLogs;
import io.varve.gateway.http.Authenticator;
import io.varve.gateway.http.Router;
import io.varve.gateway.identity.IdentityService;
import io.varve.gateway.sse.StreamService;
import io.varve.metrics.Metrics;
import java.time.Clock;
import java.util.concurrent.CompletableFuture;

/** The standard gateway components: authentication and event streams. */
final class IdentityAndStreams implements GatewayParts {
  private final IdentityService identity;
  private final StreamService streams;

  IdentityAndStreams(GatewayConfig config, ServedLogs logs, Metrics registry) {
    this.identity = new IdentityService(logs.own(), config.identity(), Clock.systemUTC());
    this.streams = new StreamService(logs, identity, config.streams(), registry);
  }

  @Override
  public Authenticator authenticator() {
    return identity;
  }

  @Override
  public void addTo(ServerBuilder server, Router router) {
    identity.addTo(server, router);
    streams.addTo(server, router);
  }

  @Override
  public CompletableFuture<Void> handOver() {
    return streams.shutdown();
  }

  @Override
  public void close() {
    identity.close();
  }
}
