package io.varve.statemachine;

import com.google.protobuf.ByteString;
import io.varve.sources.SystemType;
import java.nio.ByteBuffer;

/**
 * The data that an erased event keeps in addition to position, version, time and source.
 *
 * @param notice the position of the notice that lists the event
 * @param origin the number of the origin that sent it; 0 = none
 * @param sequence its sequence number in that origin
 * @param proof the digest of its erasable part; for format 1, the chain hashes before and after it
 */
public record Stub(long notice, long origin, long sequence, ByteString proof) {
  private static final int HASH_BYTES = 32;
  private static final int NUMBERS_BYTES = 3 * Long.BYTES;

  /** Decodes the stub of an {@linkplain StoredEvent#isErased erased} event. */
  public static Stub of(StoredEvent erased) {
    ByteString bytes = erased.proof();
    if (bytes.size() != NUMBERS_BYTES + HASH_BYTES
        && bytes.size() != NUMBERS_BYTES + 2 * HASH_BYTES) {
      throw new StoreException("the stub at position " + erased.position() + " is malformed");
    }
    ByteBuffer numbers = bytes.asReadOnlyByteBuffer();
    return new Stub(
        numbers.getLong(), numbers.getLong(), numbers.getLong(), bytes.substring(NUMBERS_BYTES));
  }

  /** Whether the chain hash can still be computed across it. */
  public boolean proves() {
    return proof.size() == HASH_BYTES;
  }

  /** The chain hash before the event. Valid only if {@link #proves} is false. */
  public ByteString hashBefore() {
    return proof.substring(0, HASH_BYTES);
  }

  /** The chain hash at the event. Valid only if {@link #proves} is false. */
  public ByteString hashAfter() {
    return proof.substring(HASH_BYTES);
  }

  /** Encodes the record that replaces an event. */
  public byte[] recordFor(StoredEvent event) {
    ByteBuffer numbers =
        ByteBuffer.allocate(NUMBERS_BYTES).putLong(notice).putLong(origin).putLong(sequence);
    return GapMarkers.record(
        StoredEvent.STUB_FORMAT,
        event.position(),
        event.version(),
        event.recordedMicros(),
        event.source(),
        SystemType.ERASED,
        ByteString.copyFrom(numbers.array()).concat(proof));
  }
}
