package io.varve.node.security;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.varve.node.records.RawRecord;
import io.varve.node.records.RecordJson;
import io.varve.node.records.SystemRecords;
import io.varve.node.records.SystemRecords.OnMalformed;
import io.varve.sources.OwnSource;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.Base64;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * A service's token as the log has it: the newest event of its name in {@code _varve/access}. The
 * secret itself is stored nowhere.
 *
 * @param grant what it allows; its name has 1 to 64 characters of A-Za-z0-9._-
 * @param hash the {@linkplain #hashOf hash} of the secret
 * @param expires when it ends; empty = never
 * @param revoked whether it was revoked
 */
public record AccessToken(Grant grant, String hash, Optional<Instant> expires, boolean revoked) {

  /** The type of the event that revokes one. */
  public static final String REVOKED = "AccessRevoked";

  private static final String GRANTED = "AccessGranted";
  private static final int SECRET_BYTES = 32;

  static final SystemRecords<AccessToken> ALL =
      new SystemRecords<>(OwnSource.ACCESS.source(), OnMalformed.SKIP, AccessToken::decode);

  public AccessToken {
    if (!grant.name().matches("[A-Za-z0-9._-]{1,64}")) {
      throw new IllegalArgumentException(
          "a token's name has 1 to 64 characters of A-Za-z0-9._-: '" + grant.name() + "'");
    }
  }

  /** A new secret. Its beginning lets scanners of repositories recognise it. */
  public static String newSecret() {
    byte[] random = new byte[SECRET_BYTES];
    new SecureRandom().nextBytes(random);
    return "varve_" + Base64.getUrlEncoder().withoutPadding().encodeToString(random);
  }

  /** SHA-256 in lower-case hexadecimal. Secrets are random, so a slow hash would add nothing. */
  public static String hashOf(String secret) {
    return Hashing.sha256().hashString(secret, UTF_8).toString();
  }

  /** What an event says; empty if it is no token, as anybody may write while checking is off. */
  public static Optional<AccessToken> read(String type, String key, String data) {
    return ALL.decode(type, key, ByteString.copyFromUtf8(data));
  }

  private static Optional<AccessToken> decode(RawRecord event) throws IOException {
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
                .map(right -> Right.of(right.asText()))
                .collect(Collectors.toSet()),
            prefixes.valueStream().map(JsonNode::asText).toList(),
            json.path("logs").valueStream().map(JsonNode::asText).toList());
    return Optional.of(
        new AccessToken(
            grant,
            json.required("hash").asText(),
            json.optional("expires").map(time -> Instant.parse(time.asText())),
            !event.type().equals(GRANTED)));
  }

  /**
   * Released nodes would read over "logs" and allow the default log; without "prefixes" they
   * refuse.
   */
  private static String prefixesField(boolean namesLogs) {
    return namesLogs ? "sources" : "prefixes";
  }

  /** The type of its event. */
  public String type() {
    return revoked ? REVOKED : GRANTED;
  }

  /** The JSON of its event. */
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

  /** The same token, revoked. */
  public AccessToken revoke() {
    return new AccessToken(grant, hash, expires, true);
  }

  /** Whether its end has come at that time. */
  public boolean hasExpired(Instant now) {
    return expires.isPresent() && !now.isBefore(expires.get());
  }
}
