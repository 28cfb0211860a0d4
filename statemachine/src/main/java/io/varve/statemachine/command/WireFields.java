package io.varve.statemachine.command;

import com.google.protobuf.WireFormat;

/**
 * Scans the fields of an encoded protobuf message, including nested ones. It never throws: it stops
 * at malformed input, and {@link #isAt} is then false for the message's end. Not thread-safe.
 */
final class WireFields {
  /** The width of a tag's wire type. */
  private static final int TYPE_BITS = 3;

  private static final int BROKEN = Integer.MAX_VALUE;

  private byte[] bytes = {};
  private int at;
  private int limit;

  /** The tag of a varint field. */
  static int number(int field) {
    return field << TYPE_BITS | WireFormat.WIRETYPE_VARINT;
  }

  /** The tag of a length-delimited field. */
  static int sized(int field) {
    return field << TYPE_BITS | WireFormat.WIRETYPE_LENGTH_DELIMITED;
  }

  void start(byte[] array, int from, int to) {
    bytes = array;
    at = from;
    limit = to;
  }

  int offset() {
    return at;
  }

  boolean isAt(int end) {
    return at == end;
  }

  /** Consumes a one-byte tag if it comes next, before {@code end}. */
  boolean takes(int tag, int end) {
    if (at < end && bytes[at] == tag) {
      at++;
      return true;
    }
    return false;
  }

  long varint() {
    long value = 0;
    for (int shift = 0; shift < Long.SIZE && at < limit; shift += 7) {
      byte next = bytes[at++];
      value |= (long) (next & 0x7F) << shift;
      if (next >= 0) {
        return value;
      }
    }
    at = BROKEN;
    return 0;
  }

  /** Enters a nested message, and returns its end offset. */
  int enter() {
    long length = varint();
    if (length < 0 || length > limit - at) {
      at = BROKEN;
      return 0;
    }
    return at + (int) length;
  }

  /** Skips a length-delimited value, which then ends at {@link #offset()}; returns its length. */
  int skip() {
    int end = enter();
    if (at == BROKEN) {
      return 0;
    }
    int length = end - at;
    at = end;
    return length;
  }
}
