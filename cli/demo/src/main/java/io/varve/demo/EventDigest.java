package io.varve.demo;

import io.varve.client.Bytes;
import io.varve.client.Event;
import io.varve.client.NewEvent;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Instant;

/**
 * SHA-256 over an event's caller-supplied fields, so that it is equal before appending and after
 * reading. Not thread-safe.
 */
final class EventDigest {

  static final int BYTES = 32;

  private final MessageDigest sha256 = sha256();
  private final ByteBuffer number = ByteBuffer.allocate(Long.BYTES);

  byte[] of(NewEvent event) {
    text(event.source());
    text(event.type());
    text(event.sourceType());
    text(event.streamType());
    text(event.streamId());
    number(event.tags().size());
    event.tags().forEach(this::text);
    text(event.key());
    number(event.tombstone() ? 1 : 0);
    bytes(event.data());
    text(event.contentType());
    bytes(event.metadata());
    number(event.occurred().isPresent() ? 1 : 0);
    Instant occurred = event.occurred().orElse(Instant.EPOCH);
    number(occurred.getEpochSecond());
    number(occurred.getNano());
    text(event.id());
    return sha256.digest();
  }

  byte[] of(Event event) {
    return of(event.toNewEvent());
  }

  static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      // Every Java platform must have it.
      throw new AssertionError(e);
    }
  }

  private void text(String text) {
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    number(bytes.length);
    sha256.update(bytes);
  }

  private void bytes(Bytes bytes) {
    number(bytes.size());
    sha256.update(bytes.asByteBuffer());
  }

  /** Also used for length prefixes, which keep the encoding unambiguous. */
  private void number(long value) {
    number.clear();
    sha256.update(number.putLong(value).flip());
  }
}
