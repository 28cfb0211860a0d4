package io.varve.node.security;

import io.varve.tls.ReloadingKeyManager;
import io.varve.tls.ReloadingTrustManager;
import io.varve.tls.ServerTls;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLSession;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A node's certificate and trust settings. Thread-safe. */
public final class NodeTls {
  /** The default name that identifies a node certificate. */
  public static final String NODE_NAME = "varve-node";

  private static final Logger LOG = LoggerFactory.getLogger(NodeTls.class);

  /**
   * The result of verifying a caller's certificate.
   *
   * @param refusal why all calls are rejected
   * @param notANode why node-only calls are rejected
   */
  public record Verdict(Optional<String> refusal, Optional<String> notANode) {}

  private final ServerTls anybody;
  private final ServerTls nodes;
  private final List<String> nodeNames;

  /**
   * Checks that other nodes would accept this node's certificate.
   *
   * @param nodeNames the names that identify a node certificate
   * @throws IllegalArgumentException with the reason, if they would not
   */
  public NodeTls(
      ReloadingKeyManager own,
      ReloadingTrustManager authorities,
      List<String> nodeNames,
      boolean clientsNeedCertificates) {
    this.nodeNames = List.copyOf(nodeNames);
    this.anybody = new ServerTls(own, authorities, clientsNeedCertificates);
    this.nodes = new ServerTls(own, authorities.except(this::lacksNodeName), true);
    Optional<String> refusal = nodes.clients().refusal(own.chain());
    if (refusal.isPresent()) {
      throw new IllegalArgumentException(refusal.get());
    }
  }

  /** Returns the certificate that this node presents as server and client. */
  public ReloadingKeyManager own() {
    return anybody.own();
  }

  /** Returns a trust manager that accepts only node certificates and logs rejections. */
  public ReloadingTrustManager nodes() {
    return nodes.clients().onRejection(why -> LOG.warn("Refused as a node: {}", why));
  }

  /** Returns TLS settings for a server that must check the {@link #verdict} before it responds. */
  public ServerTls server() {
    return anybody;
  }

  /** Verifies a client of a {@link #server} against the current CAs and time. */
  public Verdict verdict(SSLSession session) {
    return new Verdict(anybody.refusal(session), nodes.refusal(session));
  }

  private Optional<String> lacksNodeName(X509Certificate certificate) {
    return ReloadingTrustManager.names(certificate).stream()
            .anyMatch(name -> nodeNames.stream().anyMatch(name::equalsIgnoreCase))
        ? Optional.empty()
        : Optional.of(
            "is not a node certificate: it has none of the names "
                + nodeNames
                + " (tls.nodeNames)");
  }
}
