package io.varve.node.monitoring;

import io.varve.metrics.Metrics;
import io.varve.node.security.NodeTls;
import io.varve.tls.CertificateExpiry;
import java.util.Optional;

/** Metrics for the node's identity, certificates and health. */
public final class NodeMetrics {

  private NodeMetrics() {}

  public static void register(
      Metrics metrics, String nodeId, String version, NodeHealth health, Optional<NodeTls> tls) {
    metrics.gauge(
        "varve_build_info",
        "Always 1; its label says which release this is.",
        () -> 1,
        "version",
        version);
    metrics.gauge(
        "varve_certificate_expiry_time_seconds",
        "Expiry of the node's certificate, in Unix time; 0 = none.",
        () -> CertificateExpiry.ofCertificates(tls.stream().map(NodeTls::own)));
    metrics.gauge(
        "varve_authority_expiry_time_seconds",
        "Earliest expiry of the node's CA certificates, in Unix time; 0 = none.",
        () ->
            CertificateExpiry.ofAuthorities(
                tls.stream().map(NodeTls::own), tls.stream().map(NodeTls::nodes)));
    metrics.gauge(
        "varve_node_info",
        "Always 1; its labels say which node this is and what it runs on.",
        () -> 1,
        "node",
        nodeId,
        "java",
        Runtime.version().toString());
    metrics.gauge(
        "varve_node_ready",
        "1 while the node is ready: it knows a leader and has caught up.",
        () -> health.notReady().isEmpty() ? 1 : 0);
    metrics.gauge(
        "varve_node_live",
        "1 while the process is live; 0 if it needs a restart.",
        () -> health.notLive().isEmpty() ? 1 : 0);
  }
}
