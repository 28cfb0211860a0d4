package io.varve.statemachine.store.codec;

import com.google.protobuf.ByteString;
import java.security.DigestException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/** Computes SHA-256 into caller-supplied arrays. Not thread-safe. */
public final class Sha256 {

  private final MessageDigest digest;

  public Sha256() {
    try {
      digest = MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java platform has SHA-256", e);
    }
  }

  public void update(byte[] bytes, int offset, int length) {
    digest.update(bytes, offset, length);
  }

  void update(ByteString bytes) {
    digest.update(bytes.toByteArray());
  }

  /** Writes the hash to the first 32 bytes of {@code target}, and resets the digest. */
  public void digest(byte[] target) {
    try {
      digest.digest(target, 0, ChainHasher.BYTES);
    } catch (DigestException e) {
      throw new IllegalStateException("the target is too short", e);
    }
  }
}
