package io.varve.statemachine.store.codec;

import com.google.protobuf.ByteString;
import io.varve.statemachine.ByteWriter;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.store.rocksdb.Keys;
import java.util.Arrays;

/**
 * Derives each event's salt from the seed that the leader put into the entry: the first 16 bytes of
 * SHA-256(seed ‖ position ‖ log number). Both numbers are eight bytes, big-endian; the default log
 * omits its number. Not thread-safe.
 */
public final class Salts {

  public static final int BYTES = StoredEvent.SALT_BYTES;

  private final Sha256 sha256 = new Sha256();
  private final byte[] hash = new byte[ChainHasher.BYTES];
  private byte[] input = new byte[Salts.BYTES + Long.BYTES];

  public void seed(ByteString seed) {
    input = Arrays.copyOf(seed.toByteArray(), seed.size() + Long.BYTES);
  }

  /** Writes the salt of an event. Log 0 is the default log. */
  public void write(int log, long position, ByteWriter out) {
    Keys.setLong(input, input.length - Long.BYTES, position);
    sha256.update(input, 0, input.length);
    if (log != 0) {
      sha256.update(Keys.of(log), 0, Long.BYTES);
    }
    sha256.digest(hash);
    out.write(hash, 0, BYTES);
  }
}
