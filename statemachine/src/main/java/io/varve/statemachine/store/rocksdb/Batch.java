package io.varve.statemachine.store.rocksdb;

import io.varve.statemachine.ByteWriter;
import org.rocksdb.WriteBatch;

/**
 * A write batch, serialized in Java because a JNI call per key costs more than writing the key.
 *
 * <p>The layout is that of RocksDB's write-ahead log, which every RocksDB version must read: a
 * sequence number (8 bytes, filled in by RocksDB), a count (4 bytes, little-endian), then per
 * operation a type, the column family id as a varint, and key and value, each prefixed by a varint
 * length. A test compares it with RocksDB's own output.
 */
public final class Batch {
  private static final int LARGE_BYTES = 4 << 20;

  private static final int HEADER_BYTES = 12;
  private static final int COUNT_OFFSET = 8;
  private static final int TYPE_DELETE = 0x04;
  private static final int TYPE_PUT = 0x05;
  private static final int TYPE_DELETE_RANGE = 0x0E;

  /** A buffer that has grown beyond this size is not reused. */
  private static final int KEPT_BYTES = 16 << 20;

  private static final int INITIAL_BYTES = 256 << 10;

  private ByteWriter out = new ByteWriter(INITIAL_BYTES);
  private int count;

  public Batch() {
    clear();
  }

  public void clear() {
    if (out.array().length > KEPT_BYTES) {
      out = new ByteWriter(INITIAL_BYTES);
    }
    out.clear();
    out.skip(HEADER_BYTES);
    count = 0;
  }

  /** The batch's buffer. Offsets into it stay valid until {@link #clear()}. */
  public ByteWriter out() {
    return out;
  }

  /** Starts a put: the caller writes the key, then {@link #value}, then the value. */
  ByteWriter put(int columnFamily, int keyLength) {
    count++;
    out.writeByte(TYPE_PUT);
    out.writeVarint(columnFamily);
    out.writeVarint(keyLength);
    return out;
  }

  /** Writes the length of the value, which the caller writes next. */
  public ByteWriter value(int length) {
    out.writeVarint(length);
    return out;
  }

  public void delete(int columnFamily, byte[] key) {
    count++;
    out.writeByte(TYPE_DELETE);
    out.writeVarint(columnFamily);
    out.writeVarint(key.length);
    out.write(key);
  }

  /** Deletes the keys from {@code from} (inclusive) to {@code to} (exclusive). */
  void deleteRange(int columnFamily, byte[] from, byte[] to) {
    count++;
    out.writeByte(TYPE_DELETE_RANGE);
    out.writeVarint(columnFamily);
    out.writeVarint(from.length);
    out.write(from);
    out.writeVarint(to.length);
    out.write(to);
  }

  /** Creates the native batch, which the caller must close. */
  public WriteBatch toWriteBatch() {
    out.setIntLittleEndian(COUNT_OFFSET, count);
    return new WriteBatch(out.toByteArray());
  }

  /**
   * Whether offline work, which need not be atomic, should write this batch to bound its memory.
   */
  public boolean isLarge() {
    return out.size() > LARGE_BYTES;
  }
}
