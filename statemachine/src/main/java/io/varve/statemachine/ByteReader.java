package io.varve.statemachine;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;

/**
 * Reads what a {@link ByteWriter} wrote. Running past the end is a {@link StoreException}. Not
 * thread-safe.
 */
public final class ByteReader {

  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

  private final byte[] bytes;
  private int at;

  /** Wraps an array, which must not change afterwards: returned byte strings share it. */
  public ByteReader(byte[] bytes) {
    this.bytes = bytes;
  }

  /** The offset of the next read. */
  public int offset() {
    return at;
  }

  /** The whole array, not a copy. */
  public byte[] array() {
    return bytes;
  }

  /** Moves to an offset, from 0 to the length of the array. */
  public void seek(int offset) {
    at = offset;
  }

  /** How many bytes are left to read. */
  public int remaining() {
    return bytes.length - at;
  }

  /** Reads an unsigned byte. */
  public int readByte() {
    require(1);
    return bytes[at++] & 0xFF;
  }

  /** Reads eight bytes, big-endian. */
  public long readLong() {
    require(Long.BYTES);
    long value = (long) LONG.get(bytes, at);
    at += Long.BYTES;
    return value;
  }

  /** Reads an unsigned varint. */
  public long readVarint() {
    long value = 0;
    for (int shift = 0; shift < Long.SIZE; shift += 7) {
      int next = readByte();
      value |= (long) (next & 0x7F) << shift;
      if (next < 0x80) {
        return value;
      }
    }
    throw new StoreException("a varint is longer than ten bytes");
  }

  /** Reads a zigzag-encoded varint. */
  public long readSignedVarint() {
    long value = readVarint();
    return (value >>> 1) ^ -(value & 1);
  }

  /** Reads a length-prefixed UTF-8 string. */
  public String readString() {
    int length = readLength();
    String value = length == 0 ? "" : new String(bytes, at, length, StandardCharsets.UTF_8);
    at += length;
    return value;
  }

  /** Skips a string without decoding it. */
  public void skipString() {
    int length = readLength(); // Advances `at`, so it cannot be inlined into the next line.
    at += length;
  }

  /** Reads a length-prefixed byte string. */
  public ByteString readBytes() {
    return readBytes(readLength());
  }

  /** Reads {@code length} bytes without copying them. */
  public ByteString readBytes(int length) {
    require(length);
    if (length == 0) {
      return ByteString.EMPTY;
    }
    ByteString value = UnsafeByteOperations.unsafeWrap(bytes, at, length);
    at += length;
    return value;
  }

  public void skip(int length) {
    require(length);
    at += length;
  }

  /** Reads a varint length, and checks that it does not exceed the remaining bytes. */
  public int readLength() {
    long length = readVarint();
    if (length < 0 || length > remaining()) {
      throw new StoreException("a length of " + length + " runs past the end");
    }
    return (int) length;
  }

  private void require(int length) {
    if (length > bytes.length - at) {
      throw new StoreException("a record ends too early");
    }
  }

  /** Reads eight bytes of an array, big-endian. */
  public static long longAt(byte[] bytes, int offset) {
    return (long) LONG.get(bytes, offset);
  }
}
