package io.varve.statemachine;

import com.google.protobuf.ByteString;
import io.varve.sources.OwnType;
import java.nio.ByteBuffer;

/**
 * What the record of an erased event keeps beside position, version, time and source.
 *
 * @param notice the position of the notice that names it
 * @param origin the number of the origin that sent it; 0 = none did
 * @param sequence its number in that origin
 * @param proof the digest of its erasable part; of an event of format 1, the chain hashes before
 *     and after it instead
 */
public record Stub(long notice, long origin, long sequence, ByteString proof) {
  private static final int HASH_BYTES = 32;
  private static final int NUMBERS_BYTES = 3 * Long.BYTES;

  /** That of an event that {@linkplain StoredEvent#isErased is erased}. */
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

  /** Of one that does not prove: the chain hash before it. */
  public ByteString hashBefore() {
    return proof.substring(0, HASH_BYTES);
  }

  /** Of one that does not prove: the chain hash at it. */
  public ByteString hashAfter() {
    return proof.substring(HASH_BYTES);
  }

  /** The record that takes an event's place. */
  public byte[] recordFor(StoredEvent event) {
    ByteBuffer numbers =
        ByteBuffer.allocate(NUMBERS_BYTES).putLong(notice).putLong(origin).putLong(sequence);
    return StandIns.record(
        StoredEvent.STUB_FORMAT,
        event.position(),
        event.version(),
        event.recordedMicros(),
        event.source(),
        OwnType.ERASED,
        ByteString.copyFrom(numbers.array()).concat(proof));
  }
}
