package io.varve.gateway;

import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;

/**
 * The certificate that the gateway shows to its clients. The files are read again when they change.
 *
 * @param certificateChain a PEM file: the gateway's certificate first
 * @param privateKey a PEM file: its private key, without a password
 * @param trustedCertificates a PEM file: with it, only clients with a certificate of these
 *     authorities connect
 */
public record TlsFiles(Path certificateChain, Path privateKey, Optional<Path> trustedCertificates) {
  public TlsFiles {
    Objects.requireNonNull(certificateChain, "certificateChain");
    Objects.requireNonNull(privateKey, "privateKey");
  }

  /** For clients without certificates. */
  public TlsFiles(Path certificateChain, Path privateKey) {
    this(certificateChain, privateKey, Optional.empty());
  }
}
