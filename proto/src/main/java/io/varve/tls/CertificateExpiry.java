package io.varve.tls;

import java.security.cert.X509Certificate;
import java.util.stream.Stream;

/** Certificate expiry times, for metrics. */
public final class CertificateExpiry {
  private CertificateExpiry() {}

  /**
   * Returns the earliest expiry of the leaf certificates, in seconds since 1970; 0 if there are
   * none.
   */
  public static long ofCertificates(Stream<ReloadingKeyManager> own) {
    return first(own.map(one -> one.chain().get(0)));
  }

  /** Like {@link #ofCertificates}, for the trusted CAs and the CAs in these chains. */
  public static long ofAuthorities(
      Stream<ReloadingKeyManager> own, Stream<ReloadingTrustManager> trusted) {
    return first(
        Stream.concat(
            own.flatMap(one -> one.chain().stream().skip(1)),
            trusted.flatMap(trust -> trust.authorities().stream())));
  }

  private static long first(Stream<X509Certificate> certificates) {
    return certificates
        .mapToLong(certificate -> certificate.getNotAfter().toInstant().getEpochSecond())
        .min()
        .orElse(0);
  }
}
