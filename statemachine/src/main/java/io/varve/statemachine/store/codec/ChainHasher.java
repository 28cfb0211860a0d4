package io.varve.statemachine.store.codec;

import com.google.protobuf.ByteString;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.Stub;

/**
 * The chain hash of {@code docs/storage-format.md}. It proves that history was not altered. Not
 * thread-safe.
 */
public final class ChainHasher {

  public static final int BYTES = 32;

  private static final byte[] ERASABLE = {StoredEvent.ERASABLE_FORMAT};

  private final Sha256 sha256 = new Sha256();
  private final byte[] content = new byte[BYTES];
  private final byte[] current = new byte[BYTES];

  /** Continues from a hash. */
  public ChainHasher(ByteString hash) {
    hash.copyTo(current, 0);
  }

  /** Starts an empty chain. */
  public ChainHasher() {}

  /** The hash at the last event. */
  public ByteString current() {
    return ByteString.copyFrom(current);
  }

  /** The hash at the last event, without a copy. Callers must not modify it. */
  public byte[] array() {
    return current;
  }

  /**
   * Extends the chain by a record of format 1.
   *
   * @param headerLength the length of the header; the rest of the record is salt and payload
   */
  public void append(byte[] bytes, int offset, int headerLength, int recordLength) {
    sha256.update(bytes, offset + headerLength, recordLength - headerLength);
    sha256.digest(content);
    sha256.update(current, 0, BYTES);
    sha256.update(bytes, offset, headerLength);
    sha256.update(content, 0, BYTES);
    sha256.digest(current);
  }

  /**
   * Extends the chain by a new record of the erasable format.
   *
   * @param beforeFlags see {@link RecordCodec#lengthBeforeFlags}
   */
  public void appendErasable(
      byte[] bytes,
      int offset,
      int beforeFlags,
      int recordLength,
      EncodedEvents events,
      int index) {
    sha256.update(bytes, offset + beforeFlags, recordLength - beforeFlags);
    sha256.digest(content);
    sha256.update(current, 0, BYTES);
    sha256.update(bytes, offset, beforeFlags);
    events.hashSource(index, sha256);
    sha256.update(content, 0, BYTES);
    sha256.digest(current);
  }

  /** Extends the chain by a stored record of any format. */
  public void append(StoredEvent event, byte[] record) {
    if (event.hasFirstFormat()) {
      append(record, 0, event.header().size(), record.length);
    } else if (event.hasStub() && !Stub.of(event).proves()) {
      Stub.of(event).hashAfter().copyTo(current, 0);
    } else {
      ByteString digest = event.hasStub() ? Stub.of(event).proof() : digest(event);
      sha256.update(current, 0, BYTES);
      sha256.update(ERASABLE, 0, 1);
      sha256.update(event.kept());
      sha256.update(digest);
      sha256.digest(current);
    }
  }

  /** The digest of an event's erasable part. */
  public ByteString digest(StoredEvent event) {
    sha256.update(event.erasable());
    sha256.digest(content);
    return ByteString.copyFrom(content);
  }
}
