package io.varve.client;

import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;

/**
 * TLS settings. The files are in PEM format. They are read when the client is built, and reloaded
 * for a new connection if they have changed.
 *
 * @param trustedCertificates the trusted CA certificates; empty = the JVM's trust store
 * @param certificateChain the client certificate, for mutual TLS
 * @param privateKey the unencrypted private key (PKCS #8, PKCS #1 or SEC 1); present if and only if
 *     the certificate is
 */
public record TlsOptions(
    Optional<Path> trustedCertificates,
    Optional<Path> certificateChain,
    Optional<Path> privateKey) {

  public TlsOptions {
    Objects.requireNonNull(trustedCertificates, "trustedCertificates");
    Objects.requireNonNull(certificateChain, "certificateChain");
    Objects.requireNonNull(privateKey, "privateKey");
    if (certificateChain.isPresent() != privateKey.isPresent()) {
      throw new IllegalArgumentException("a certificate and its private key must be set together");
    }
  }

  /** Uses the JVM's trust store. */
  public static TlsOptions systemTrust() {
    return new TlsOptions(Optional.empty(), Optional.empty(), Optional.empty());
  }

  /** Trusts only the CA certificates in this file. */
  public static TlsOptions trusting(Path certificates) {
    return new TlsOptions(Optional.of(certificates), Optional.empty(), Optional.empty());
  }

  /** Returns a copy that presents a client certificate. */
  public TlsOptions withCertificate(Path certificateChain, Path privateKey) {
    return new TlsOptions(
        trustedCertificates, Optional.of(certificateChain), Optional.of(privateKey));
  }
}
