package io.varve.backup;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.util.UUID;

/** Cluster ids and log identities, which are 16 bytes to nodes and UUIDs to people. */
final class Ids {
  private Ids() {}

  static UUID of(ByteString bytes) {
    ByteBuffer buffer = bytes.asReadOnlyByteBuffer();
    return new UUID(buffer.getLong(), buffer.getLong());
  }
}
