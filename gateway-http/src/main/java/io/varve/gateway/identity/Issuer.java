package io.varve.gateway.identity;

import java.net.URI;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * A provider of logins whose signed tokens a gateway takes.
 *
 * @param url exactly what its tokens have as {@code iss}: https, or http on this machine
 * @param audience what they must have in {@code aud}
 * @param audienceClaim another claim that must have it instead; empty = {@code aud}, and in a token
 *     without one, {@code client_id} or {@code azp}
 * @param userPrefix put before {@code sub} to make a user's id; keeps the users of several issuers
 *     apart
 * @param read what its users may read
 * @param append what they may append to
 * @param appendTypes the event types that they may append; none = any
 * @param jwksUri where its keys are; empty = where its OpenID configuration says
 * @param trustedCertificates a PEM file with the authorities of its servers; empty = the JVM's
 * @param logs in which its users may do so
 */
public record Issuer(
    String url,
    String audience,
    Optional<String> audienceClaim,
    String userPrefix,
    ClaimPrefixes read,
    ClaimPrefixes append,
    List<String> appendTypes,
    Optional<String> jwksUri,
    Optional<Path> trustedCertificates,
    ClaimLogs logs) {
  public Issuer {
    appendTypes = new Grants(List.of(), List.of(), appendTypes).appendTypes();
    requireSafe(url);
    jwksUri.ifPresent(Issuer::requireSafe);
  }

  /** The same for other logs. */
  public Issuer in(ClaimLogs others) {
    return new Issuer(
        url,
        audience,
        audienceClaim,
        userPrefix,
        read,
        append,
        appendTypes,
        jwksUri,
        trustedCertificates,
        others);
  }

  /** For the gateway's own log. */
  public Issuer(
      String url,
      String audience,
      Optional<String> audienceClaim,
      String userPrefix,
      ClaimPrefixes read,
      ClaimPrefixes append,
      List<String> appendTypes,
      Optional<String> jwksUri,
      Optional<Path> trustedCertificates) {
    this(
        url,
        audience,
        audienceClaim,
        userPrefix,
        read,
        append,
        appendTypes,
        jwksUri,
        trustedCertificates,
        new ClaimLogs(List.of()));
  }

  /** Whoever can change the keys on their way can be any user. */
  static void requireSafe(String url) {
    URI uri = URI.create(url);
    boolean here =
        "http".equals(uri.getScheme())
            && Arrays.asList("localhost", "127.0.0.1", "[::1]").contains(uri.getHost());
    if (!here && !("https".equals(uri.getScheme()) && uri.getHost() != null)) {
      throw new IllegalArgumentException(
          "'" + url + "' must begin with https://, or with http://localhost");
    }
  }
}
