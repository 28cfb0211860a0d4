package io.varve.statemachine.store.column;

import io.varve.statemachine.ByteReader;
import io.varve.statemachine.ByteWriter;
import java.nio.charset.StandardCharsets;

/**
 * Identifies a client's buffer, the writer of local-first events.
 *
 * @param client the client id, 1 to 512 bytes
 * @param buffer the buffer id, 1 to 512 bytes
 */
public record OriginName(String client, String buffer) {

  /** The key in {@code origins}: the length-prefixed client id, then the buffer id. */
  byte[] key() {
    ByteWriter key = new ByteWriter(128);
    key.writeString(client);
    byte[] utf8 = buffer.getBytes(StandardCharsets.UTF_8);
    key.write(utf8);
    return key.toByteArray();
  }

  /** The encoding in event headers: both ids, length-prefixed. */
  public byte[] headerPart() {
    ByteWriter part = new ByteWriter(128);
    part.writeString(client);
    part.writeString(buffer);
    return part.toByteArray();
  }

  public static OriginName of(byte[] key) {
    ByteReader in = new ByteReader(key);
    String client = in.readString();
    return new OriginName(client, in.readBytes(in.remaining()).toStringUtf8());
  }
}
