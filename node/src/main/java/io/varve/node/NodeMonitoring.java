package io.varve.node;

import io.varve.config.HostAndPort;
import io.varve.metrics.Metrics;
import io.varve.node.monitoring.AdminServer;
import io.varve.node.monitoring.JvmMetrics;
import io.varve.node.monitoring.NodeHealth;
import io.varve.node.monitoring.NodeMetrics;
import io.varve.node.monitoring.StatusLog;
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
  private final Optional<HostAndPort> adminAddress;

  private NodeMonitoring(
      NodeHealth health,
      StatusLog status,
      Metrics metrics,
      Optional<AdminServer> admin,
      Optional<HostAndPort> adminAddress) {
    this.health = health;
    this.status = status;
    this.metrics = metrics;
    this.admin = admin;
    this.adminAddress = adminAddress;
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
                    listen, config.admin(), config.security().tls(), health, metrics::text));
    Optional<HostAndPort> address =
        admin.flatMap(server ->
            config.admin().listen().map(listen -> new HostAndPort(listen.host(), server.port())));
    address.ifPresent(
        at -> LOG.info("Node {} serves its admin port at {}", config.nodeId(), at.text()));
    return new NodeMonitoring(
        health, StatusLog.start(config.nodeId(), health::notReady), metrics, admin, address);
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
    return adminAddress;
  }

  @Override
  public void close() {
    status.close();
    admin.ifPresent(AdminServer::close);
  }
}
