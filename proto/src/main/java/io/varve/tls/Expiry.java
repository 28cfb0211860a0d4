package io.varve.tls;

import java.security.cert.X509Certificate;
import java.util.stream.Stream;

/** When certificates end, as metrics say it. */
public final class Expiry {
  private Expiry() {}

  /** When the first of these ends, in seconds since 1970; 0 = there are none. */
  public static long ofCertificates(Stream<OwnCertificate> own) {
    return first(own.map(one -> one.chain().get(0)));
  }

  /** The same of the authorities that are trusted, and of those that these chains have. */
  public static long ofAuthorities(Stream<OwnCertificate> own, Stream<Trust> trusted) {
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
