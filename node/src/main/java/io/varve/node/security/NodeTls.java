package io.varve.node.security;

import io.grpc.netty.shaded.io.netty.handler.ssl.ClientAuth;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.varve.tls.ReloadingKeyManager;
import io.varve.tls.ReloadingTrustManager;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.SSLPeerUnverifiedException;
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

  private final ReloadingKeyManager own;
  private final ReloadingTrustManager anybody;
  private final List<String> nodeNames;
  private final boolean clientsNeedCertificates;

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
    this.own = own;
    this.anybody = authorities;
    this.nodeNames = List.copyOf(nodeNames);
    this.clientsNeedCertificates = clientsNeedCertificates;
    Optional<String> refusal = anybody.except(this::lacksNodeName).refusal(own.chain());
    if (refusal.isPresent()) {
      throw new IllegalArgumentException(refusal.get());
    }
  }

  /** Returns the certificate that this node presents as server and client. */
  public ReloadingKeyManager own() {
    return own;
  }

  /** Returns a trust manager that accepts only node certificates and logs rejections. */
  public ReloadingTrustManager nodes() {
    return anybody
        .except(this::lacksNodeName)
        .onRejection(why -> LOG.warn("Refused as a node: {}", why));
  }

  /**
   * Returns TLS settings for a server that must check the {@link #verdict} before it responds. The
   * handshake only proves possession of the key, because a failed handshake could not report a
   * reason.
   */
  public SslContextBuilder server() {
    return SslContextBuilder.forServer(own)
        .clientAuth(ClientAuth.OPTIONAL)
        .trustManager(InsecureTrustManagerFactory.INSTANCE);
  }

  /** Verifies a client of a {@link #server} against the current CAs and time. */
  public Verdict verdict(SSLSession session) {
    try {
      return judge(
          Stream.of(session.getPeerCertificates()).map(X509Certificate.class::cast).toList());
    } catch (SSLPeerUnverifiedException e) {
      Optional<String> none = Optional.of("the caller presented no certificate");
      return new Verdict(clientsNeedCertificates ? none : Optional.empty(), none);
    }
  }

  private Verdict judge(List<X509Certificate> chain) {
    return new Verdict(anybody.refusal(chain), anybody.except(this::lacksNodeName).refusal(chain));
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
