package io.varve.node.security;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.varve.node.records.RawRecord;
import io.varve.node.records.RecordJson;
import io.varve.node.records.SystemRecords;
import io.varve.node.records.SystemRecords.OnMalformed;
import io.varve.sources.RevocationTypes;
import io.varve.sources.SystemSource;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.Base64;
import java.util.Optional;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * A service's stored token: the newest event with its name as key in {@code _varve/access}. The
 * secret is never stored.
 *
 * @param grant the permissions; the name has 1 to 64 characters of A-Za-z0-9._-
 * @param hash the {@linkplain #hashOf hash} of the secret
 * @param expires the expiry time; empty = never
 * @param revoked whether the token was revoked
 */
public record AccessToken(Grant grant, String hash, Optional<Instant> expires, boolean revoked) {

  private static final String GRANTED = "AccessGranted";
  private static final int SECRET_BYTES = 32;

  static final SystemRecords<AccessToken> ALL =
      new SystemRecords<>(SystemSource.ACCESS.source(), OnMalformed.SKIP, AccessToken::decode);

  public AccessToken {
    if (!grant.name().matches("[A-Za-z0-9._-]{1,64}")) {
      throw new IllegalArgumentException(
          "a token's name must have 1 to 64 characters of A-Za-z0-9._-: '" + grant.name() + "'");
    }
  }

  /** Generates a secret, with a prefix that secret scanners can recognize. */
  public static String newSecret() {
    byte[] random = new byte[SECRET_BYTES];
    new SecureRandom().nextBytes(random);
    return "varve_" + Base64.getUrlEncoder().withoutPadding().encodeToString(random);
  }

  /** SHA-256 in lower-case hexadecimal. Secrets are random, so a slow hash would add nothing. */
  public static String hashOf(String secret) {
    return Hashing.sha256().hashString(secret, UTF_8).toString();
  }

  /** Decodes an event; empty if it is not a token, as anyone can write while tokens are off. */
  public static Optional<AccessToken> read(String type, String key, String data) {
    return ALL.decode(type, key, ByteString.copyFromUtf8(data));
  }

  private static Optional<AccessToken> decode(RawRecord event) {
    JsonNode json = RecordJson.read(event.data());
    JsonNode prefixes = json.path(prefixesField(json.has("logs")));
    if (!prefixes.isArray()) {
      return Optional.empty();
    }
    Grant grant =
        new Grant(
            event.key(),
            json.required("rights")
                .valueStream()
                .map(right -> Right.of(right.asString()))
                .collect(Collectors.toSet()),
            prefixes.valueStream().map(JsonNode::stringValue).toList(),
            json.path("logs").valueStream().map(JsonNode::stringValue).toList());
    return Optional.of(
        new AccessToken(
            grant,
            json.required("hash").asString(),
            json.optional("expires").map(time -> Instant.parse(time.asString())),
            !event.type().equals(GRANTED)));
  }

  /**
   * Older releases would ignore "logs" and grant the default log; without "prefixes" they reject
   * the token.
   */
  private static String prefixesField(boolean namesLogs) {
    return namesLogs ? "sources" : "prefixes";
  }

  /** Returns the event type. */
  public String type() {
    return revoked ? RevocationTypes.ACCESS_REVOKED : GRANTED;
  }

  /** Returns the event's JSON payload. */
  public String data() {
    ObjectNode json = RecordJson.object().put("hash", hash);
    grant.rights().stream().sorted().map(Right::word).forEach(json.putArray("rights")::add);
    grant.prefixes().forEach(json.putArray(prefixesField(!grant.logs().isEmpty()))::add);
    if (!grant.logs().isEmpty()) {
      grant.logs().forEach(json.putArray("logs")::add);
    }
    expires.ifPresent(time -> json.put("expires", time.toString()));
    return json.toString();
  }

  /** Returns a revoked copy. */
  public AccessToken revoke() {
    return new AccessToken(grant, hash, expires, true);
  }

  public boolean hasExpired(Instant now) {
    return expires.isPresent() && !now.isBefore(expires.get());
  }
}
