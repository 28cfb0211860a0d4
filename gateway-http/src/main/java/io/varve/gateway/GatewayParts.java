package io.varve.gateway;

import com.linecorp.armeria.server.ServerBuilder;
import io.varve.gateway.cluster.ServedLogs;
import io.varve.gateway.http.Authenticator;
import io.varve.gateway.http.Router;
import io.varve.metrics.Metrics;
import java.util.concurrent.CompletableFuture;

/** A gateway's components other than its {@link Routes}. */
interface GatewayParts extends AutoCloseable {

  Authenticator authenticator();

  /** Adds the components' routes to the server. */
  void addTo(ServerBuilder server, Router router);

  /** Asks stream clients to reconnect elsewhere. Completes once all are notified. */
  CompletableFuture<Void> handOver();

  /** Releases resources. Called after the server has stopped. */
  @Override
  void close();

  @FunctionalInterface
  interface Maker {
    GatewayParts make(ServedLogs logs, Metrics registry);
  }
}
