package io.varve.statemachine;

import com.google.protobuf.ByteString;
import io.varve.sources.SystemType;
import java.nio.ByteBuffer;

/**
 * The data that an erased event keeps in addition to position, version, time and source. An event
 * whose fields were erased has one too, without the origin, which is still in its record.
 *
 * @param notice the position of the last notice that lists the event
 * @param origin the number of the origin that sent it; 0 = none
 * @param sequence its sequence number in that origin
 * @param proof the digest of its erasable part as committed; for format 1, the chain hashes before
 *     and after it
 */
public record Stub(long notice, long origin, long sequence, ByteString proof) {
  private static final int HASH_BYTES = 32;
  private static final int NUMBERS_BYTES = 3 * Long.BYTES;

  /** Decodes the stub of an event that {@linkplain StoredEvent#hasStub has one}. */
  public static Stub of(StoredEvent erased) {
    ByteString bytes = erased.stub();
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

  /** The same stub, listed by another notice. */
  public Stub withNotice(long position) {
    return new Stub(position, origin, sequence, proof);
  }

  ByteString encode() {
    ByteBuffer numbers =
        ByteBuffer.allocate(NUMBERS_BYTES).putLong(notice).putLong(origin).putLong(sequence);
    return ByteString.copyFrom(numbers.array()).concat(proof);
  }

  /** Encodes the record that replaces a whole event. */
  public byte[] recordFor(StoredEvent event) {
    return GapMarkers.record(
        StoredEvent.STUB_FORMAT,
        event.position(),
        event.version(),
        event.recordedMicros(),
        event.source(),
        SystemType.ERASED,
        encode());
  }
}
