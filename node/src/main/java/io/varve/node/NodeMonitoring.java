package io.varve.node;

import io.varve.config.HostAndPort;
import io.varve.http.AdminServer;
import io.varve.metrics.Metrics;
import io.varve.node.monitoring.JvmMetrics;
import io.varve.node.monitoring.NodeHealth;
import io.varve.node.monitoring.NodeMetrics;
import io.varve.node.monitoring.StatusLog;
import io.varve.node.security.NodeTls;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node's health, metrics, status log and admin port. Started before the store, closed after it.
 */
final class NodeMonitoring implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(NodeMonitoring.class);

  private final NodeHealth health;
  private final StatusLog status;
  private final Metrics metrics;
  private final Optional<AdminServer> admin;

  private NodeMonitoring(
      NodeHealth health, StatusLog status, Metrics metrics, Optional<AdminServer> admin) {
    this.health = health;
    this.status = status;
    this.metrics = metrics;
    this.admin = admin;
  }

  static NodeMonitoring start(NodeConfig config) {
    NodeHealth health = new NodeHealth();
    Metrics metrics = new Metrics();
    NodeMetrics.register(
        metrics, config.nodeId(), NodeReports.version(), health, config.security().tls());
    JvmMetrics.register(metrics);
    Optional<AdminServer> admin =
        config
            .admin()
            .listen()
            .map(listen ->
                AdminServer.start(
                    listen,
                    config.admin(),
                    config.security().tls().map(NodeTls::server),
                    health.checks(),
                    metrics::text));
    admin.ifPresent(server ->
        LOG.info("Node {} serves its admin port at {}", config.nodeId(), server.address().text()));
    return new NodeMonitoring(
        health, StatusLog.start(config.nodeId(), health::notReady), metrics, admin);
  }

  NodeHealth health() {
    return health;
  }

  StatusLog status() {
    return status;
  }

  Metrics metrics() {
    return metrics;
  }

  Optional<HostAndPort> adminAddress() {
    return admin.map(AdminServer::address);
  }

  @Override
  public void close() {
    status.close();
    admin.ifPresent(AdminServer::close);
  }
}
