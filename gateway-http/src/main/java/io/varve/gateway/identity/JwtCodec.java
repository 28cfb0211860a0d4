package io.varve.gateway.identity;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JOSEObjectType;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.JWSObject;
import com.nimbusds.jose.JWSSigner;
import com.nimbusds.jose.JWSVerifier;
import com.nimbusds.jose.Payload;
import io.varve.client.internal.json.Json;
import io.varve.gateway.http.Problem;
import io.varve.gateway.http.ProblemCode;
import io.varve.gateway.http.ProblemException;
import java.nio.charset.StandardCharsets;
import java.text.ParseException;
import java.time.Clock;
import java.time.Instant;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Signs and verifies the gateways' JSON Web Tokens (RFC 7519), with ES256 only. Each kind has its
 * own type and issuer, so one cannot be substituted for another. Thread-safe.
 */
final class JwtCodec {

  /** The tolerated clock skew between gateways. */
  static final long SKEW_SECONDS = 5;

  /** Longer tokens are rejected unparsed. Genuine ones have under 1,600 characters. */
  static final int MAX_CHARACTERS = 2_048;

  private static final Set<String> HEADER = Set.of("alg", "typ", "kid");

  private static final Set<String> STANDARD_CLAIMS =
      Set.of("iss", "aud", "sub", "jti", "iat", "exp");

  private final SigningKeys keys;
  private final String audience;
  private final Clock clock;

  JwtCodec(SigningKeys keys, String audience, Clock clock) {
    this.keys = keys;
    this.audience = audience;
    this.clock = clock;
  }

  /**
   * Creates a signed JWT.
   *
   * @param subject the client id
   * @param more additional claims
   */
  String sign(
      Kind kind, UUID id, String subject, Instant issued, Instant expires, Json.Writing more) {
    Map.Entry<String, JWSSigner> signer = keys.signer();
    JWSObject signed =
        new JWSObject(
            new JWSHeader.Builder(JWSAlgorithm.ES256)
                .type(new JOSEObjectType(kind.type))
                .keyID(signer.getKey())
                .build(),
            new Payload(
                Json.object(out -> {
                  out.writeStringProperty("iss", kind.issuer);
                  out.writeStringProperty("aud", audience);
                  out.writeStringProperty("sub", subject);
                  out.writeStringProperty("jti", id.toString());
                  out.writeNumberProperty("iat", issued.getEpochSecond());
                  out.writeNumberProperty("exp", expires.getEpochSecond());
                  more.to(out);
                })));
    try {
      signed.sign(signer.getValue());
    } catch (JOSEException e) {
      throw new IllegalStateException("cannot sign with key " + signer.getKey(), e);
    }
    return signed.serialize();
  }

  /**
   * Verifies a JWT.
   *
   * @throws ProblemException with the kind's code if the kind, signature or audience is wrong, or
   *     the JWT has expired
   */
  Claims verify(Kind kind, String text) {
    Claims claims = verifySignature(kind, text);
    requireTime(kind, claims);
    return claims;
  }

  /** Verifies everything except the validity period. */
  Claims verifySignature(Kind kind, String text) {
    if (text.length() > MAX_CHARACTERS) {
      throw kind.refused("is longer than " + MAX_CHARACTERS + " characters");
    }
    JWSObject signed;
    try {
      for (String part : text.split("\\.", -1)) {
        StrictBase64.decode(part);
      }
      signed = JWSObject.parse(text);
    } catch (ParseException | RuntimeException e) { // The input is untrusted.
      throw kind.refused("is not a JSON Web Token signed with ES256");
    }
    JWSHeader header = signed.getHeader();
    if (!JWSAlgorithm.ES256.equals(header.getAlgorithm())) {
      throw kind.refused("is not signed with ES256");
    }
    if (!HEADER.equals(header.getIncludedParams())
        || !new JOSEObjectType(kind.type).equals(header.getType())) {
      throw kind.refused("has an unexpected type or header");
    }
    String keyId = header.getKeyID();
    JWSVerifier verifier =
        keys.verifier(keyId).orElseThrow(() -> kind.refused("was signed with an unknown key"));
    try {
      if (!signed.verify(verifier)) {
        throw kind.refused("has an invalid signature");
      }
    } catch (JOSEException e) {
      throw kind.refused("has an invalid signature");
    }
    return claims(kind, keyId, signed.getPayload().toBytes());
  }

  private Claims claims(Kind kind, String keyId, byte[] payload) {
    // The signature is valid, so any later failure means a misdirected or expired JWT.
    JsonNode json;
    try {
      json = StrictJson.parse(new String(payload, StandardCharsets.UTF_8));
    } catch (IdentityFormatException e) {
      throw kind.refused("has no claims");
    }
    if (!json.path("iss").asString("").equals(kind.issuer)) {
      throw kind.refused("was not issued by '" + kind.issuer + "'");
    }
    if (!json.path("aud").isString() || !json.path("aud").stringValue().equals(audience)) {
      throw kind.refused("is not for the audience '" + audience + "'");
    }
    JsonNode issued = json.path("iat");
    JsonNode expires = json.path("exp");
    if (!issued.isIntegralNumber() || !expires.isIntegralNumber()) {
      throw kind.refused("lacks a valid issue or expiry time");
    }
    Claims claims;
    try {
      claims =
          new Claims(
              keyId,
              UUID.fromString(json.path("jti").asString("")),
              IdentityRecords.requireClientId(json.path("sub").asString("")),
              Instant.ofEpochSecond(issued.longValue()),
              Instant.ofEpochSecond(expires.longValue()),
              ((ObjectNode) json).remove(STANDARD_CLAIMS));
    } catch (RuntimeException e) {
      throw kind.refused("lacks a claim");
    }
    return claims;
  }

  /** Rejects claims that are expired or not yet valid. */
  void requireTime(Kind kind, Claims claims) {
    Instant now = clock.instant();
    if (!now.isBefore(claims.expires().plusSeconds(SKEW_SECONDS))) {
      throw kind.refused("expired at " + claims.expires());
    }
    if (now.plusSeconds(SKEW_SECONDS).isBefore(claims.issued())) {
      throw kind.refused("was issued at " + claims.issued() + ", which is in the future");
    }
  }

  /** Rejects claims whose signing key has been removed. */
  void requireKey(Kind kind, Claims claims) {
    if (keys.verifier(claims.keyId()).isEmpty()) {
      throw kind.refused("was signed with an unknown key");
    }
  }

  /** The kinds of JWT. */
  enum Kind {
    /** An access token. */
    TOKEN("JWT", "varve", ProblemCode.UNAUTHENTICATED, "the token", "Authorization"),
    /** A single-use challenge that a client signs to prove possession of its key. */
    CHALLENGE(
        "varve-challenge+jwt",
        "varve-challenge",
        ProblemCode.CHALLENGE_REFUSED,
        "the challenge",
        "challenge");

    private final String type;
    private final String issuer;
    private final ProblemCode code;
    private final String name;
    private final String field;

    Kind(String type, String issuer, ProblemCode code, String name, String field) {
      this.type = type;
      this.issuer = issuer;
      this.code = code;
      this.name = name;
      this.field = field;
    }

    ProblemException refused(String why) {
      return new ProblemException(Problem.of(code, name + " " + why, field));
    }
  }

  /**
   * A JWT's claims.
   *
   * @param keyId the signing key's id
   * @param id {@code jti}
   * @param clientId {@code sub}
   * @param issued {@code iat}
   * @param expires {@code exp}
   * @param more the additional claims
   */
  record Claims(
      String keyId, UUID id, String clientId, Instant issued, Instant expires, JsonNode more) {}
}
