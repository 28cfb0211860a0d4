package io.varve.tls;

import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * A trust manager that reloads its CA file when it changes and explains rejections in plain words.
 * Thread-safe.
 */
public final class ReloadingTrustManager extends X509ExtendedTrustManager {

  /** One of the JDK's checks. */
  private interface Check {
    void by(X509ExtendedTrustManager authorities) throws CertificateException;
  }

  private final ReloadingValue<X509ExtendedTrustManager> authorities;
  private final Function<X509Certificate, Optional<String>> rejection;
  private final Consumer<String> onRefusal;

  private ReloadingTrustManager(
      ReloadingValue<X509ExtendedTrustManager> authorities,
      Function<X509Certificate, Optional<String>> rejection,
      Consumer<String> onRefusal) {
    this.authorities = authorities;
    this.rejection = rejection;
    this.onRefusal = onRefusal;
  }

  /**
   * Trusts the authorities of a PEM file.
   *
   * @param file empty = those that the JVM trusts
   * @throws java.io.UncheckedIOException if the file has no certificates; names it
   */
  public static ReloadingTrustManager of(Optional<Path> file) {
    return new ReloadingTrustManager(
        new ReloadingValue<>(file.stream().toList(), () -> load(file)),
        certificate -> Optional.empty(),
        why -> {});
  }

  /** Returns a copy that also rejects certificates for which the function returns a reason. */
  public ReloadingTrustManager except(Function<X509Certificate, Optional<String>> reason) {
    return new ReloadingTrustManager(authorities, reason, onRefusal);
  }

  /** Returns a copy that passes each rejection message to the listener. */
  public ReloadingTrustManager onRejection(Consumer<String> listener) {
    return new ReloadingTrustManager(authorities, rejection, listener);
  }

  /** The currently trusted CA certificates. */
  public List<X509Certificate> authorities() {
    return List.of(authorities.get().getAcceptedIssuers());
  }

  /** Creates a context for the JDK's TLS clients. */
  public SSLContext context(Optional<ReloadingKeyManager> own) {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(own.stream().toArray(KeyManager[]::new), new TrustManager[] {this}, null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this JVM has no TLS", e);
    }
  }

  /** Returns the reason for rejecting a client's chain; empty if it is trusted. */
  public Optional<String> refusal(List<X509Certificate> chain) {
    try {
      checkClientTrusted(chain.toArray(X509Certificate[]::new), "UNKNOWN");
      return Optional.empty();
    } catch (CertificateException e) {
      return Optional.of(e.getMessage());
    }
  }

  /** The host names and addresses that a certificate is for. */
  public static List<String> names(X509Certificate certificate) {
    try {
      Set<Integer> dnsAndIp = Set.of(2, 7);
      return Stream.ofNullable(certificate.getSubjectAlternativeNames())
          .flatMap(Collection::stream)
          .filter(name -> dnsAndIp.contains((Integer) name.get(0)))
          .map(name -> name.get(1).toString())
          .toList();
    } catch (CertificateParsingException e) {
      return List.of();
    }
  }

  private static X509ExtendedTrustManager load(Optional<Path> file) throws IOException {
    try {
      KeyStore store = null;
      if (file.isPresent()) {
        store = KeyStore.getInstance(KeyStore.getDefaultType());
        store.load(null, null);
        for (X509Certificate authority : Pem.certificates(file.get())) {
          store.setCertificateEntry("authority-" + store.size(), authority);
        }
      }
      TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
      factory.init(store);
      return (X509ExtendedTrustManager) factory.getTrustManagers()[0];
    } catch (GeneralSecurityException e) {
      throw new IOException("the CA certificates cannot be used: " + e.getMessage(), e);
    }
  }

  private void check(X509Certificate[] chain, Check check) throws CertificateException {
    Optional<String> why;
    try {
      check.by(authorities.get());
      why = rejection.apply(chain[0]);
    } catch (CertificateException e) {
      why = Optional.of(explain(chain, e));
    }
    if (why.isPresent()) {
      // The names are untrusted input, and the message gets logged.
      String message =
          ("the certificate '" + chain[0].getSubjectX500Principal() + "' " + why.get())
              .replaceAll("\\p{Cntrl}", "?");
      onRefusal.accept(message);
      throw new CertificateException(message);
    }
  }

  private static String explain(X509Certificate[] chain, CertificateException failure) {
    for (int i = 0; i < chain.length; i++) {
      String which = i == 0 ? "" : "has an authority that ";
      Instant from = chain[i].getNotBefore().toInstant();
      Instant until = chain[i].getNotAfter().toInstant();
      if (Instant.now().isAfter(until)) {
        return which + "expired at " + until;
      }
      if (Instant.now().isBefore(from)) {
        return which + "is not valid before " + from;
      }
    }
    if (failure.getCause() instanceof CertPathBuilderException
        || failure.getCause() instanceof CertPathValidatorException) {
      return "is signed by an authority that is not trusted: '"
          + chain[chain.length - 1].getIssuerX500Principal()
          + "'";
    }
    return "is for " + names(chain[0]) + " and was rejected: " + failure.getMessage();
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    // A server would keep advertising these issuers after the file has changed.
    return new X509Certificate[0];
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
    check(chain, jdk -> jdk.checkClientTrusted(chain, type));
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket)
      throws CertificateException {
    check(chain, jdk -> jdk.checkClientTrusted(chain, type, socket));
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine)
      throws CertificateException {
    check(chain, jdk -> jdk.checkClientTrusted(chain, type, engine));
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
    check(chain, jdk -> jdk.checkServerTrusted(chain, type));
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
      throws CertificateException {
    check(chain, jdk -> jdk.checkServerTrusted(chain, type, socket));
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
      throws CertificateException {
    check(chain, jdk -> jdk.checkServerTrusted(chain, type, engine));
  }
}
