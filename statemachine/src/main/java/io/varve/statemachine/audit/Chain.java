package io.varve.statemachine.audit;

import com.google.protobuf.ByteString;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.Stub;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/** The chain hash, computed as {@code docs/storage-format.md} specifies. */
final class Chain {

  private static final ByteString ERASABLE =
      ByteString.copyFrom(new byte[] {StoredEvent.ERASABLE_FORMAT});

  private final MessageDigest sha256;
  private ByteString hash = ByteString.copyFrom(new byte[32]);

  Chain() {
    try {
      sha256 = MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java has SHA-256", e);
    }
  }

  void append(StoredEvent event) {
    if (event.hasFirstFormat()) {
      append(event.header(), digest(event.salt().concat(event.data())));
    } else {
      append(
          ERASABLE.concat(event.kept()),
          event.isErased() ? Stub.of(event).proof() : digest(event.erasable()));
    }
  }

  private void append(ByteString kept, ByteString content) {
    hash = digest(hash.concat(kept).concat(content));
  }

  private ByteString digest(ByteString bytes) {
    return ByteString.copyFrom(sha256.digest(bytes.toByteArray()));
  }

  /** Resumes from a stored hash, after events whose hash cannot be recomputed. */
  void jumpTo(ByteString noted) {
    hash = noted;
  }

  ByteString hash() {
    return hash;
  }
}
