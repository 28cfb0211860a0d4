package io.varve.client.localfirst;

import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.interfaces.ECPublicKey;
import java.util.Base64;
import tools.jackson.core.JsonGenerator;

/**
 * A client's P-256 key pair. The client id is the key's thumbprint (RFC 7638, SHA-256, base64url),
 * and the client authenticates with ES256 signatures (RFC 7518: r and s, 32 bytes each). Immutable.
 */
final class DeviceKey {

  private static final int COORDINATE_BYTES = 32;
  private static final Base64.Encoder URL = Base64.getUrlEncoder().withoutPadding();

  private final PrivateKey privateKey;
  private final String x;
  private final String y;
  private final String clientId;
  private final ECPublicKey publicKey;

  private DeviceKey(PrivateKey privateKey, ECPublicKey publicKey) throws GeneralSecurityException {
    this.privateKey = privateKey;
    this.publicKey = publicKey;
    this.x = coordinate(publicKey.getW().getAffineX());
    this.y = coordinate(publicKey.getW().getAffineY());
    // RFC 7638: the required members in lexicographic order, without whitespace.
    String canonical = "{\"crv\":\"P-256\",\"kty\":\"EC\",\"x\":\"" + x + "\",\"y\":\"" + y + "\"}";
    this.clientId = URL.encodeToString(sha256(canonical));
  }

  static byte[] sha256(String text) {
    try {
      return MessageDigest.getInstance("SHA-256").digest(text.getBytes(StandardCharsets.UTF_8));
    } catch (NoSuchAlgorithmException everyJavaHasIt) {
      throw new IllegalStateException(everyJavaHasIt);
    }
  }

  /** Wraps a key pair; throws {@code IllegalArgumentException} unless it is on P-256. */
  static DeviceKey of(KeyPair pair) {
    if (!(pair.getPublic() instanceof ECPublicKey publicKey)
        || publicKey.getParams().getCurve().getField().getFieldSize() != 256
        || !publicKey.getParams().getOrder().equals(p256Order())) {
      throw new IllegalArgumentException("keyPair: must be an EC key pair on P-256");
    }
    try {
      DeviceKey key = new DeviceKey(pair.getPrivate(), publicKey);
      key.requireMatch();
      return key;
    } catch (GeneralSecurityException e) {
      throw new IllegalArgumentException("keyPair: its private key cannot sign: " + e, e);
    }
  }

  /** The RFC 7638 thumbprint: 43 characters. */
  String clientId() {
    return clientId;
  }

  /** Writes the public key as the JWK field {@code publicKey}. */
  void writePublicKey(JsonGenerator out) {
    out.writeObjectPropertyStart("publicKey");
    out.writeStringProperty("kty", "EC");
    out.writeStringProperty("crv", "P-256");
    out.writeStringProperty("x", x);
    out.writeStringProperty("y", y);
    out.writeEndObject();
  }

  /** The signature that answers a challenge, base64url. */
  String answer(String audience, String challenge) {
    try {
      return URL.encodeToString(
          sign(
              ("varve-identity-v1\n" + audience + "\n" + challenge)
                  .getBytes(StandardCharsets.UTF_8)));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("the key cannot sign", e);
    }
  }

  private byte[] sign(byte[] text) throws GeneralSecurityException {
    // ES256 requires raw r and s (P1363 format), not ASN.1.
    Signature signature = Signature.getInstance("SHA256withECDSAinP1363Format");
    signature.initSign(privateKey);
    signature.update(text);
    return signature.sign();
  }

  private void requireMatch() throws GeneralSecurityException {
    byte[] text = clientId.getBytes(StandardCharsets.UTF_8);
    Signature check = Signature.getInstance("SHA256withECDSAinP1363Format");
    check.initVerify(publicKey);
    check.update(text);
    if (!check.verify(sign(text))) {
      throw new IllegalArgumentException("keyPair: the private key does not match the public key");
    }
  }

  private static BigInteger p256Order() {
    return new BigInteger("ffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551", 16);
  }

  private static String coordinate(BigInteger value) {
    byte[] bytes = value.toByteArray();
    byte[] fixed = new byte[COORDINATE_BYTES];
    // Drop BigInteger's sign byte and pad with leading zeros.
    int length = Math.min(bytes.length, COORDINATE_BYTES);
    System.arraycopy(bytes, bytes.length - length, fixed, COORDINATE_BYTES - length, length);
    return URL.encodeToString(fixed);
  }
}
