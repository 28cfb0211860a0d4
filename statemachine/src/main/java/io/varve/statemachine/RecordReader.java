package io.varve.statemachine;

/** Walks an event's record. Running past its end is a {@link StoreException}. Not thread-safe. */
final class RecordReader {
  private final byte[] record;
  private int at;

  RecordReader(byte[] record) {
    this.record = record;
  }

  int offset() {
    return at;
  }

  int readByte() {
    if (at == record.length) {
      throw malformed();
    }
    return record[at++] & 0xFF;
  }

  long readVarint() {
    int next = readByte();
    long value = next & 0x7F;
    for (int shift = 7; next >= 0x80; shift += 7) {
      if (shift >= Long.SIZE) {
        throw malformed();
      }
      next = readByte();
      value |= (long) (next & 0x7F) << shift;
    }
    return value;
  }

  /** A length or a count, which cannot be greater than what is left. */
  int readSize() {
    long size = readVarint();
    if (size < 0 || size > record.length - at) {
      throw malformed();
    }
    return (int) size;
  }

  void skip(int length) {
    if (length > record.length - at) {
      throw malformed();
    }
    at += length;
  }

  private static StoreException malformed() {
    return new StoreException("an event record ends too early, or is malformed");
  }
}
