package io.varve.gateway.identity;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.utils.ECChecks;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.util.Base64URL;
import io.varve.client.internal.json.Json;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.security.interfaces.ECPublicKey;
import java.security.spec.ECFieldFp;
import java.util.Objects;
import java.util.Set;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.JsonNode;

/**
 * A client's P-256 public key. The client id is the key's SHA-256 thumbprint (RFC 7638) in
 * base64url. Immutable.
 */
public final class ClientKey {

  /** The length of a client id: 256 bits in base64url. */
  public static final int ID_CHARACTERS = 43;

  /** The length of a signature: {@code r} and {@code s} concatenated. */
  public static final int SIGNATURE_BYTES = 64;

  private static final JWSHeader ES256 = new JWSHeader(JWSAlgorithm.ES256);
  private static final int COORDINATE_BYTES = 32;
  private static final BigInteger FIELD_PRIME =
      ((ECFieldFp) Curve.P_256.toECParameterSpec().getCurve().getField()).getP();

  /** The public key members that RFC 7517 and Web Crypto use. */
  private static final Set<String> KNOWN =
      Set.of("kty", "crv", "x", "y", "kid", "use", "alg", "key_ops", "ext");

  /** Members that occur only in private or symmetric keys. */
  private static final Set<String> PRIVATE =
      Set.of("d", "k", "p", "q", "dp", "dq", "qi", "oth", "r", "t");

  private final ECKey jwk;
  private final ECPublicKey key;
  private final String clientId;

  private ClientKey(ECKey jwk) {
    this.jwk = jwk;
    try {
      this.key = jwk.toECPublicKey();
      this.clientId = jwk.computeThumbprint().toString();
    } catch (JOSEException e) {
      throw new IdentityFormatException("", "invalid key: " + e.getMessage());
    }
  }

  /**
   * Parses a JSON Web Key.
   *
   * @throws IdentityFormatException if the text is not a public P-256 key
   */
  public static ClientKey parse(String jwk) {
    return of(StrictJson.parse(jwk));
  }

  /**
   * Reads a JSON Web Key with {@code kty} {@code EC}, {@code crv} {@code P-256}, and {@code x} and
   * {@code y} in base64url.
   *
   * @throws IdentityFormatException if the key is malformed, is not on the curve or has a private
   *     part
   */
  static ClientKey of(JsonNode jwk) {
    if (!jwk.isObject()) {
      throw new IdentityFormatException("", "a key must be a JSON object (a JSON Web Key)");
    }
    for (String name : jwk.propertyNames()) {
      if (PRIVATE.contains(name)) {
        throw new IdentityFormatException(
            name, "'" + name + "' belongs to a private key, which must never leave its owner");
      }
      if (!KNOWN.contains(name)) {
        throw new IdentityFormatException(name, "unknown member '" + name + "' in a public key");
      }
    }
    require(jwk, "kty", "EC");
    require(jwk, "crv", "P-256");
    permit(jwk, "use", "sig");
    permit(jwk, "alg", "ES256");
    return point(coordinate(jwk, "x"), coordinate(jwk, "y"));
  }

  /** The client's id: {@value #ID_CHARACTERS} characters. */
  public String clientId() {
    return clientId;
  }

  ECPublicKey publicKey() {
    return key;
  }

  /** The key as a JSON Web Key with just {@code crv}, {@code kty}, {@code x} and {@code y}. */
  public String toJwk() {
    return Json.object(this::write);
  }

  /** Verifies an ES256 signature ({@code r} and {@code s} concatenated) over UTF-8 text. */
  boolean verifies(String text, byte[] signature) {
    try {
      return Ecdsa.FASTEST
          .verifier(key)
          .verify(ES256, text.getBytes(StandardCharsets.UTF_8), Base64URL.encode(signature));
    } catch (JOSEException e) {
      return false;
    }
  }

  void write(JsonGenerator out) {
    out.writeStringProperty("crv", "P-256");
    out.writeStringProperty("kty", "EC");
    out.writeStringProperty("x", jwk.getX().toString());
    out.writeStringProperty("y", jwk.getY().toString());
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof ClientKey that && clientId.equals(that.clientId);
  }

  @Override
  public int hashCode() {
    return Objects.hashCode(clientId);
  }

  /** The client's id. */
  @Override
  public String toString() {
    return clientId;
  }

  private static ClientKey point(BigInteger x, BigInteger y) {
    if (!ECChecks.isPointOnCurve(x, y, Curve.P_256.toECParameterSpec())) {
      throw new IdentityFormatException("x", "'x' and 'y' are not a point on the P-256 curve");
    }
    return new ClientKey(
        new ECKey.Builder(
                Curve.P_256, ECKey.encodeCoordinate(256, x), ECKey.encodeCoordinate(256, y))
            .build());
  }

  private static BigInteger coordinate(JsonNode jwk, String name) {
    String text = string(jwk, name);
    byte[] bytes;
    try {
      bytes = StrictBase64.decode(text);
    } catch (IllegalArgumentException e) {
      throw new IdentityFormatException(name, "'" + name + "' " + e.getMessage());
    }
    if (bytes.length != COORDINATE_BYTES) {
      throw new IdentityFormatException(
          name, "'" + name + "' must be " + COORDINATE_BYTES + " bytes: " + bytes.length);
    }
    BigInteger value = new BigInteger(1, bytes);
    if (value.compareTo(FIELD_PRIME) >= 0) {
      throw new IdentityFormatException(name, "'" + name + "' is not a valid P-256 coordinate");
    }
    return value;
  }

  private static void require(JsonNode jwk, String name, String value) {
    if (!string(jwk, name).equals(value)) {
      throw new IdentityFormatException(name, "'" + name + "' must be '" + value + "'");
    }
  }

  private static void permit(JsonNode jwk, String name, String value) {
    if (jwk.has(name)) {
      require(jwk, name, value);
    }
  }

  private static String string(JsonNode jwk, String name) {
    JsonNode value = jwk.path(name);
    if (!value.isString()) {
      throw new IdentityFormatException(name, "'" + name + "' is required and must be a string");
    }
    return value.stringValue();
  }
}
