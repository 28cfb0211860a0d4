package io.varve.gateway.identity;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Instant;

/**
 * The verified content of an issuer's token.
 *
 * @param user the user's id
 * @param grants the grants derived from the claims, with {@code {client}} unexpanded
 * @param expires the token's expiry time
 * @param ungranted why some configured claims granted nothing; empty if all granted something
 */
record Login(String user, Grants grants, Instant expires, String ungranted) {

  /** Keeps a user id short enough for a tag. */
  static final int MAX_USER_BYTES = 400;

  /** Derives the client id of a user who has no key pair. */
  static String clientId(String user) {
    try {
      return StrictBase64.encode(
          MessageDigest.getInstance("SHA-256").digest(("varve-user\n" + user).getBytes(UTF_8)));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }
}
