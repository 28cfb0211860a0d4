package io.varve.statemachine.audit;

import com.google.protobuf.ByteString;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.Stub;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/** The chain hash, computed as {@code docs/storage-format.md} specifies. */
final class Chain {

  private final MessageDigest sha256;
  private byte[] hash = new byte[32];

  Chain() {
    try {
      sha256 = MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java has SHA-256", e);
    }
  }

  void append(StoredEvent event) {
    byte[] content = contentDigest(event);
    sha256.update(hash);
    if (event.hasFirstFormat()) {
      sha256.update(event.header().toByteArray());
    } else {
      sha256.update((byte) StoredEvent.ERASABLE_FORMAT);
      sha256.update(event.kept().toByteArray());
    }
    hash = sha256.digest(content);
  }

  private byte[] contentDigest(StoredEvent event) {
    if (event.hasStub()) {
      return Stub.of(event).proof().toByteArray();
    }
    ByteString content =
        event.hasFirstFormat() ? event.salt().concat(event.data()) : event.erasable();
    return sha256.digest(content.toByteArray());
  }

  ByteString digest(ByteString bytes) {
    return ByteString.copyFrom(sha256.digest(bytes.toByteArray()));
  }

  /** Resumes from a stored hash, after events whose hash cannot be recomputed. */
  void jumpTo(ByteString noted) {
    hash = noted.toByteArray();
  }

  ByteString hash() {
    return ByteString.copyFrom(hash);
  }
}
