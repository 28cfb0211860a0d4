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

  /** Whether a text is a UUID as it is printed. */
  static boolean isOne(String text) {
    return text.matches("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}");
  }
}
