package io.varve.gateway.identity;

import java.net.URI;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * An identity provider whose signed tokens the gateway accepts.
 *
 * @param url the tokens' exact {@code iss}; https, or http on loopback
 * @param audience the required audience
 * @param audienceClaim the claim that holds the audience; if empty, the first present of {@code
 *     aud}, {@code client_id} and {@code azp}
 * @param userPrefix prepended to {@code sub} to form user ids that are unique across issuers
 * @param read the sources that users may read
 * @param append the sources that users may append to
 * @param appendTypes the event types that users may append; if empty, the gateway's
 * @param appendTags the tag names that users may append; if empty, the gateway's
 * @param jwksUri the key set's URL; if empty, found by OpenID discovery
 * @param trustedCertificates a PEM file of CAs for the provider's servers; if empty, the JVM's
 * @param logs the logs that these grants apply to
 */
public record Issuer(
    String url,
    String audience,
    Optional<String> audienceClaim,
    String userPrefix,
    ClaimPrefixes read,
    ClaimPrefixes append,
    List<String> appendTypes,
    List<String> appendTags,
    Optional<String> jwksUri,
    Optional<Path> trustedCertificates,
    ClaimLogs logs) {
  public Issuer {
    appendTypes = List.copyOf(appendTypes);
    appendTags = List.copyOf(appendTags);
    requireSafe(url);
    jwksUri.ifPresent(Issuer::requireSafe);
  }

  /** Returns a copy whose grants apply to the given logs. */
  public Issuer in(ClaimLogs others) {
    return new Issuer(
        url,
        audience,
        audienceClaim,
        userPrefix,
        read,
        append,
        appendTypes,
        appendTags,
        jwksUri,
        trustedCertificates,
        others);
  }

  /** Requires HTTPS or loopback: altering keys in transit would allow impersonating any user. */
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

  /** Returns the issuer that a user id belongs to: the one with the longest matching prefix. */
  static Optional<Issuer> ofUser(List<Issuer> issuers, String user) {
    return issuers.stream()
        .filter(issuer -> user.startsWith(issuer.userPrefix))
        .max(Comparator.comparingInt(issuer -> issuer.userPrefix.length()));
  }
}
