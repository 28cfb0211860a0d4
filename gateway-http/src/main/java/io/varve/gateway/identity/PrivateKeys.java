package io.varve.gateway.identity;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.crypto.ECDSAVerifier;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.nimbusds.jose.util.Base64URL;
import java.nio.charset.StandardCharsets;
import java.security.interfaces.ECPublicKey;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** Private P-256 keys as JSON Web Keys. */
final class PrivateKeys {
  private static final Logger LOG = LoggerFactory.getLogger(PrivateKeys.class);

  private static final Set<String> FIELDS =
      Set.of("kty", "crv", "x", "y", "d", "kid", "use", "alg");
  private static final int MAX_KID = 128;
  private static final JWSHeader ES256 = new JWSHeader(JWSAlgorithm.ES256);

  private PrivateKeys() {}

  /** Generates a key whose id is its thumbprint. */
  static ECKey generate() {
    try {
      return new ECKeyGenerator(Curve.P_256).keyIDFromThumbprint(true).generate();
    } catch (JOSEException e) {
      throw new IllegalStateException("this JVM does not support P-256", e);
    }
  }

  /**
   * Parses a JSON Web Key.
   *
   * @param what describes the key in error messages, e.g. {@code a signing key}
   * @throws IdentityFormatException if it is not a private P-256 key with its public part
   */
  static ECKey parse(JsonNode node, String what) {
    StrictJson.requireOnly(node, what, FIELDS);
    if (!node.path("d").isString()) {
      throw new IdentityFormatException("d", "'d' is missing: " + what + " must be a private key");
    }
    byte[] d;
    try {
      d = StrictBase64.decode(node.get("d").stringValue());
    } catch (IllegalArgumentException e) {
      throw new IdentityFormatException("d", "'d' " + e.getMessage());
    }
    if (d.length != ClientKey.SIGNATURE_BYTES / 2) {
      throw new IdentityFormatException("d", "'d' must be 32 bytes: " + d.length);
    }
    ClientKey point = ClientKey.of(((ObjectNode) node.deepCopy()).without("d"));
    String kid = node.has("kid") ? node.get("kid").asString("") : point.clientId();
    if (kid.isEmpty() || kid.length() > MAX_KID) {
      throw new IdentityFormatException("kid", "'kid' must be 1 to " + MAX_KID + " characters");
    }
    ECKey key =
        new ECKey.Builder(Curve.P_256, point.publicKey()).d(Base64URL.encode(d)).keyID(kid).build();
    requirePair(key);
    return key;
  }

  /** Writes a key's fields, the private one included. */
  static void write(JsonGenerator out, ECKey key) {
    out.writeStringProperty("kid", key.getKeyID());
    out.writeStringProperty("kty", "EC");
    out.writeStringProperty("crv", "P-256");
    out.writeStringProperty("x", key.getX().toString());
    out.writeStringProperty("y", key.getY().toString());
    out.writeStringProperty("d", key.getD().toString());
  }

  /** Signs UTF-8 text with ES256. Returns {@code r} and {@code s} concatenated, in base64url. */
  static String sign(ECKey key, String text) throws JOSEException {
    return new ECDSASigner(key).sign(ES256, text.getBytes(StandardCharsets.UTF_8)).toString();
  }

  /** Checks that the private and public parts match; otherwise signatures would not verify. */
  private static void requirePair(ECKey key) {
    String text = "varve";
    try {
      Base64URL signature = new Base64URL(sign(key, text));
      ECPublicKey half = key.toECPublicKey();
      if (new ECDSAVerifier(half).verify(ES256, text.getBytes(StandardCharsets.UTF_8), signature)) {
        return;
      }
    } catch (JOSEException | RuntimeException e) {
      LOG.debug("the key failed its test signature", e);
    }
    throw new IdentityFormatException("d", "'d' does not match 'x' and 'y'");
  }
}
