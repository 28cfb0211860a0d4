package io.varve.statemachine;

import com.google.protobuf.ByteString;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** A growable byte buffer with the primitive encodings of the storage format. Not thread-safe. */
public final class ByteWriter {

  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

  private byte[] bytes;
  private int size;

  /** Creates an empty buffer with an initial capacity in bytes. */
  public ByteWriter(int capacity) {
    bytes = new byte[capacity];
  }

  /** The backing array. Any write may replace it. */
  public byte[] array() {
    return bytes;
  }

  /** The number of bytes written. */
  public int size() {
    return size;
  }

  /** Empties the buffer and keeps its capacity. */
  public void clear() {
    size = 0;
  }

  /** Copies the bytes written. */
  public byte[] toByteArray() {
    return Arrays.copyOf(bytes, size);
  }

  /** Writes the lowest eight bits. */
  public void writeByte(int value) {
    ensure(1);
    bytes[size++] = (byte) value;
  }

  /** Writes eight bytes, big-endian. */
  public void writeLong(long value) {
    ensure(Long.BYTES);
    LONG.set(bytes, size, value);
    size += Long.BYTES;
  }

  /** Writes seven bits per byte, least significant group first; at most ten bytes. */
  public void writeVarint(long value) {
    ensure(10);
    long rest = value;
    while ((rest & ~0x7FL) != 0) {
      bytes[size++] = (byte) (rest | 0x80);
      rest >>>= 7;
    }
    bytes[size++] = (byte) rest;
  }

  /** Writes a zigzag-encoded varint. */
  public void writeSignedVarint(long value) {
    writeVarint((value << 1) ^ (value >> 63));
  }

  /** Writes bytes without a length prefix. */
  public void write(byte[] source) {
    write(source, 0, source.length);
  }

  /** Writes part of an array without a length prefix. */
  public void write(byte[] source, int offset, int length) {
    ensure(length);
    System.arraycopy(source, offset, bytes, size, length);
    size += length;
  }

  /** Writes bytes without a length prefix. */
  public void write(ByteString source) {
    ensure(source.size());
    source.copyTo(bytes, size);
    size += source.size();
  }

  /** Writes the length in bytes as a varint, then UTF-8. */
  public void writeString(String value) {
    if (value.isEmpty()) {
      writeByte(0);
      return;
    }
    byte[] utf8 = value.getBytes(StandardCharsets.UTF_8);
    writeVarint(utf8.length);
    write(utf8);
  }

  /** Writes the length as a varint, then the bytes. */
  public void writeBytes(ByteString value) {
    writeVarint(value.size());
    write(value);
  }

  /** Overwrites four bytes that were already written. */
  public void setIntLittleEndian(int at, int value) {
    for (int i = 0; i < Integer.BYTES; i++) {
      bytes[at + i] = (byte) (value >>> (i * 8));
    }
  }

  /** Reserves zeroed bytes, to be overwritten later. */
  public void skip(int count) {
    ensure(count);
    Arrays.fill(bytes, size, size + count, (byte) 0);
    size += count;
  }

  /** How many bytes a value takes as a varint. */
  public static int varintLength(long value) {
    return (Long.SIZE - Long.numberOfLeadingZeros(value | 1) + 6) / 7;
  }

  private void ensure(int more) {
    if (size + more > bytes.length) {
      bytes = Arrays.copyOf(bytes, Math.max(Math.addExact(size, more), bytes.length * 2));
    }
  }
}
