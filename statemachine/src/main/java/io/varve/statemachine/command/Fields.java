package io.varve.statemachine.command;

import com.google.protobuf.WireFormat;

/**
 * Walks the fields of an encoded message and of those within it. It does not throw: at bytes that
 * are no field it stops, and {@link #isAt} that message's end is false. Not thread-safe.
 */
final class Fields {
  /** The bits of a tag that say how its value is encoded. */
  private static final int TYPE_BITS = 3;

  private static final int BROKEN = Integer.MAX_VALUE;

  private byte[] bytes = {};
  private int at;
  private int limit;

  /** The tag of a field that has a varint. */
  static int number(int field) {
    return field << TYPE_BITS | WireFormat.WIRETYPE_VARINT;
  }

  /** The tag of a field that has a length. */
  static int sized(int field) {
    return field << TYPE_BITS | WireFormat.WIRETYPE_LENGTH_DELIMITED;
  }

  /** Begins to walk a part of an array. */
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

  /** Passes a tag of one byte, if it comes next in the message that has this end. */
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

  /** Reads the length of an inner message, whose fields come next, and returns its end. */
  int enter() {
    long length = varint();
    if (length < 0 || length > limit - at) {
      at = BROKEN;
      return 0;
    }
    return at + (int) length;
  }

  /** Passes a value that has a length, and returns that. The value ends at {@link #offset()}. */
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
