package io.varve.gateway.identity;

import java.util.Base64;

/**
 * Canonical, unpadded base64url. Accepting other encodings of the same bytes would make values
 * malleable.
 */
final class StrictBase64 {

  private StrictBase64() {}

  static String encode(byte[] bytes) {
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }

  /**
   * Decodes the text.
   *
   * @throws IllegalArgumentException if it is not canonical, for example because unused bits are
   *     set
   */
  static byte[] decode(String text) {
    byte[] bytes;
    try {
      bytes = Base64.getUrlDecoder().decode(text);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException("is not base64url: " + e.getMessage());
    }
    if (!encode(bytes).equals(text)) {
      throw new IllegalArgumentException("is not base64url without padding in its canonical form");
    }
    return bytes;
  }
}
