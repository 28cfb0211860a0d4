package io.varve.tls;

import io.grpc.netty.shaded.io.netty.handler.ssl.ClientAuth;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.security.cert.X509Certificate;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;

/**
 * TLS for a server that must check {@link #refusal} before it responds. The handshake only proves
 * possession of the key, because a failed handshake could not report a reason.
 *
 * @param clients accepts the certificates of clients
 */
public record ServerTls(
    ReloadingKeyManager own, ReloadingTrustManager clients, boolean clientsNeedCertificates) {

  public SslContextBuilder context() {
    return SslContextBuilder.forServer(own)
        .clientAuth(ClientAuth.OPTIONAL)
        .trustManager(InsecureTrustManagerFactory.INSTANCE);
  }

  /** Verifies a client against the current CAs and time; empty = accepted. */
  public Optional<String> refusal(SSLSession session) {
    try {
      return clients.refusal(
          Stream.of(session.getPeerCertificates()).map(X509Certificate.class::cast).toList());
    } catch (SSLPeerUnverifiedException e) {
      return clientsNeedCertificates
          ? Optional.of("the caller presented no certificate")
          : Optional.empty();
    }
  }
}
