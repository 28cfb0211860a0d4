package io.varve.gateway.identity;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Instant;

/**
 * What an issuer's token says, verified.
 *
 * @param user the user's id
 * @param grants what the claims allow, {@code {client}} not filled in
 * @param expires when the token ends
 * @param ungranted why claims that the grants name give nothing; empty = all give something
 */
record Login(String user, Grants grants, Instant expires, String ungranted) {

  /** So long an id still fits into a tag. */
  static final int MAX_USER_BYTES = 400;

  /** The client that a user is without a key pair. */
  static String clientId(String user) {
    try {
      return StrictBase64.encode(
          MessageDigest.getInstance("SHA-256").digest(("varve-user\n" + user).getBytes(UTF_8)));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }
}
