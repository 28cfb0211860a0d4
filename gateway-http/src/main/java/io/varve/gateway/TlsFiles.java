package io.varve.gateway;

import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;

/**
 * The gateway's server certificate. The files are reloaded when they change.
 *
 * @param certificateChain a PEM file, with the gateway's certificate first
 * @param privateKey a PEM file with the unencrypted private key
 * @param trustedCertificates a PEM file of CAs; if present, clients need a certificate issued by
 *     one of them
 */
public record TlsFiles(Path certificateChain, Path privateKey, Optional<Path> trustedCertificates) {
  public TlsFiles {
    Objects.requireNonNull(certificateChain, "certificateChain");
    Objects.requireNonNull(privateKey, "privateKey");
  }

  /** Creates settings that require no client certificate. */
  public TlsFiles(Path certificateChain, Path privateKey) {
    this(certificateChain, privateKey, Optional.empty());
  }
}
