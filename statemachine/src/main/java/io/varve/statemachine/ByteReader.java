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

  /** Over an array that is not changed any more: byte strings read here share it. */
  public ByteReader(byte[] bytes) {
    this.bytes = bytes;
  }

  /** Where in the array the next read begins. */
  public int offset() {
    return at;
  }

  /** The whole array, not a copy. */
  public byte[] array() {
    return bytes;
  }

  /** Goes on at an offset, from 0 to the length of the array. */
  public void seek(int offset) {
    at = offset;
  }

  /** How many bytes are left to read. */
  public int remaining() {
    return bytes.length - at;
  }

  /** One byte, from 0 to 255. */
  public int readByte() {
    require(1);
    return bytes[at++] & 0xFF;
  }

  /** Eight bytes, most significant first. */
  public long readLong() {
    require(Long.BYTES);
    long value = (long) LONG.get(bytes, at);
    at += Long.BYTES;
    return value;
  }

  /** What {@link ByteWriter#writeVarint} wrote. */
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

  /** What {@link ByteWriter#writeSignedVarint} wrote. */
  public long readSignedVarint() {
    long value = readVarint();
    return (value >>> 1) ^ -(value & 1);
  }

  /** UTF-8 with its length in bytes before it. */
  public String readString() {
    int length = readLength();
    String value = length == 0 ? "" : new String(bytes, at, length, StandardCharsets.UTF_8);
    at += length;
    return value;
  }

  /** Passes a string without decoding it. */
  public void skipString() {
    int length = readLength(); // Moves, so it must not stand within a compound assignment.
    at += length;
  }

  /** A byte string with its length before it. */
  public ByteString readBytes() {
    return readBytes(readLength());
  }

  /** The next bytes, so many. */
  public ByteString readBytes(int length) {
    require(length);
    if (length == 0) {
      return ByteString.EMPTY;
    }
    ByteString value = UnsafeByteOperations.unsafeWrap(bytes, at, length);
    at += length;
    return value;
  }

  /** Passes so many bytes. */
  public void skip(int length) {
    require(length);
    at += length;
  }

  /** Reads so many bytes into a writer. */
  public void copyTo(ByteWriter target, int length) {
    require(length);
    target.write(bytes, at, length);
    at += length;
  }

  /** A varint that is at most the number of bytes behind it. */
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

  /** Eight bytes of an array as a number, most significant first. */
  public static long longAt(byte[] bytes, int offset) {
    return (long) LONG.get(bytes, offset);
  }
}
