package io.varve.backup;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.util.UUID;

/** Converts 16-byte cluster ids and log identities to UUIDs. */
final class Ids {
  /** Matches a UUID in canonical form. */
  static final String REGEX = "[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}";

  private Ids() {}

  static UUID of(ByteString bytes) {
    ByteBuffer buffer = bytes.asReadOnlyByteBuffer();
    return new UUID(buffer.getLong(), buffer.getLong());
  }
}
