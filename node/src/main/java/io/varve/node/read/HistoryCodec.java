package io.varve.node.read;

import com.google.common.hash.Hashing;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.zip.CRC32C;

/**
 * Encodes a history for the disk: its key, its fields, its events, and a checksum of all that. Only
 * the writing process reads it, so the layout may change freely.
 */
final class HistoryCodec {
  private static final int FIELD_BYTES = 6 * Long.BYTES;

  private final byte[] key;

  HistoryCodec(HistoryCache.Key key) {
    ByteBuffer bytes =
        ByteBuffer.allocate(3 * Integer.BYTES + key.logIdentity().size() + key.filter().size());
    bytes.putInt(key.log()).putInt(key.logIdentity().size()).putInt(key.filter().size());
    key.logIdentity().concat(key.filter()).copyTo(bytes);
    this.key = bytes.array();
  }

  int keyHash() {
    return Hashing.farmHashFingerprint64().hashBytes(key).asInt();
  }

  int length(History history) {
    return key.length + FIELD_BYTES + history.events().encodedBytes() + Integer.BYTES;
  }

  byte[] encode(History history) {
    ByteBuffer out =
        ByteBuffer.allocate(length(history))
            .put(key)
            .putLong(history.epoch().erased())
            .putLong(history.epoch().indexDrops())
            .putLong(history.upTo())
            .putLong(history.expiredVersions())
            .putLong(history.firstBookkeeping())
            .putLong(history.currentAt());
    history.events().encode(out);
    return out.putInt(checksum(out.array())).array();
  }

  /** Throws if the bytes are damaged, or belong to another key. */
  History decode(byte[] bytes) throws IOException {
    ByteBuffer in = ByteBuffer.wrap(bytes);
    if (in.getInt(bytes.length - Integer.BYTES) != checksum(bytes)) {
      throw new IOException("checksum mismatch");
    }
    if (!Arrays.equals(key, 0, key.length, bytes, 0, Math.min(key.length, bytes.length))) {
      throw new IOException("another key has the same hash");
    }
    in.position(key.length);
    History.Epoch epoch = new History.Epoch(in.getLong(), in.getLong());
    long upTo = in.getLong();
    long expiredVersions = in.getLong();
    long firstBookkeeping = in.getLong();
    long currentAt = in.getLong();
    return new History(
        epoch, upTo, PackedEvents.decode(in), expiredVersions, firstBookkeeping, currentAt);
  }

  private static int checksum(byte[] bytes) {
    CRC32C checksum = new CRC32C();
    checksum.update(bytes, 0, bytes.length - Integer.BYTES);
    return (int) checksum.getValue();
  }
}
