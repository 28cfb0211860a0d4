package io.varve.node.security;

import io.grpc.netty.shaded.io.netty.handler.ssl.ClientAuth;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.varve.tls.OwnCertificate;
import io.varve.tls.Trust;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A node's certificate, and whose it takes. Thread-safe. */
public final class NodeTls {
  /** The name that marks nodes' certificates unless others are configured. */
  public static final String NODE_NAME = "varve-node";

  private static final Logger LOG = LoggerFactory.getLogger(NodeTls.class);

  /**
   * What a caller's certificate is worth.
   *
   * @param refusal why the caller gets no answer at all
   * @param notANode why it gets none that is for nodes
   */
  public record Verdict(Optional<String> refusal, Optional<String> notANode) {}

  private final OwnCertificate own;
  private final Trust anybody;
  private final List<String> nodeNames;
  private final boolean clientsNeedCertificates;

  /**
   * Checks that other nodes would take this one.
   *
   * @param nodeNames a certificate with one of these names is a node's
   * @throws IllegalArgumentException if they would not; says why
   */
  public NodeTls(
      OwnCertificate own,
      Trust authorities,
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

  /** What this node shows, as a server and as a caller. */
  public OwnCertificate own() {
    return own;
  }

  /** Takes nodes' certificates only, and logs the others. */
  public Trust nodes() {
    return anybody
        .except(this::lacksNodeName)
        .telling(why -> LOG.warn("Refused as a node: {}", why));
  }

  /**
   * For a server that must ask for the {@link #verdict} before it answers. The handshake only
   * proves that a caller has its certificate's key: a refusal there could not tell the caller why.
   */
  public SslContextBuilder server() {
    return SslContextBuilder.forServer(own)
        .clientAuth(ClientAuth.OPTIONAL)
        .trustManager(InsecureTrustManagerFactory.INSTANCE);
  }

  /** Judges the caller of a {@link #server}, as the authorities and the time are now. */
  public Verdict verdict(SSLSession session) {
    try {
      return judge(
          Stream.of(session.getPeerCertificates()).map(X509Certificate.class::cast).toList());
    } catch (SSLPeerUnverifiedException e) {
      Optional<String> none = Optional.of("the caller shows no certificate");
      return new Verdict(clientsNeedCertificates ? none : Optional.empty(), none);
    }
  }

  private Verdict judge(List<X509Certificate> chain) {
    return new Verdict(anybody.refusal(chain), anybody.except(this::lacksNodeName).refusal(chain));
  }

  private Optional<String> lacksNodeName(X509Certificate certificate) {
    return Trust.names(certificate).stream()
            .anyMatch(name -> nodeNames.stream().anyMatch(name::equalsIgnoreCase))
        ? Optional.empty()
        : Optional.of(
            "is not a node's: it has none of the names " + nodeNames + " (tls.nodeNames)");
  }
}
