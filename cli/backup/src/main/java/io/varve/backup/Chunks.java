package io.varve.backup;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/** Names chunks by their content. */
final class Chunks {
  private Chunks() {}

  /** Returns the chunk's SHA-256 as 64 hexadecimal digits. */
  static String sha256(byte[] chunk) {
    try {
      return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(chunk));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("SHA-256 is not available", e);
    }
  }
}
