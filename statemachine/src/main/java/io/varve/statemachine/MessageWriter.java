package io.varve.statemachine;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Timestamp;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;

/** Writes protobuf fields into an array that must be large enough. Not thread-safe. */
final class MessageWriter {
  /** The maximum size of a field's tag and length. */
  static final int MAX_PREFIX_BYTES = 7;

  /** The bytes reserved for a nested message's length; exact for 128 bytes to 16 KiB. */
  private static final int USUAL_LENGTH_BYTES = 2;

  private final byte[] target;
  private int at;

  MessageWriter(int capacity) {
    this.target = new byte[capacity];
  }

  /** The bytes written, without a copy. */
  ByteString written() {
    return UnsafeByteOperations.unsafeWrap(target, 0, at);
  }

  /** Writes a varint field, unless it has the default value 0. */
  void number(int field, long value) {
    if (value != 0) {
      varint(field << 3 | WireFormat.WIRETYPE_VARINT);
      varint(value);
    }
  }

  void time(int field, long seconds, int nanos) {
    sized(field);
    // A timestamp's length always fits one byte.
    int start = ++at;
    number(Timestamp.SECONDS_FIELD_NUMBER, seconds);
    number(Timestamp.NANOS_FIELD_NUMBER, nanos);
    target[start - 1] = (byte) (at - start);
  }

  void bytes(int field, byte[] source, int offset, int length) {
    sized(field);
    varint(length);
    System.arraycopy(source, offset, target, at, length);
    at += length;
  }

  void bytes(int field, ByteString value) {
    sized(field);
    varint(value.size());
    value.copyTo(target, at);
    at += value.size();
  }

  /** Starts a nested message, and returns the offset to pass to {@link #end}. */
  int begin(int field) {
    sized(field);
    at += USUAL_LENGTH_BYTES;
    return at;
  }

  /** Ends a nested message by filling in its length prefix. */
  void end(int start) {
    int length = at - start;
    int shift = CodedOutputStream.computeUInt32SizeNoTag(length) - USUAL_LENGTH_BYTES;
    if (shift != 0) {
      System.arraycopy(target, start, target, start + shift, length);
    }
    at = start - USUAL_LENGTH_BYTES;
    varint(length);
    at += length;
  }

  private void sized(int field) {
    varint(field << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED);
  }

  private void varint(long value) {
    long rest = value;
    for (; (rest & ~0x7FL) != 0; rest >>>= 7) {
      target[at++] = (byte) (rest | 0x80);
    }
    target[at++] = (byte) rest;
  }
}
