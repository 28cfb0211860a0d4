package io.varve.statemachine.store.column;

import io.varve.statemachine.ByteReader;
import io.varve.statemachine.ByteWriter;
import io.varve.statemachine.store.rocksdb.Batch;
import io.varve.statemachine.store.rocksdb.Column;
import io.varve.statemachine.store.rocksdb.Family;
import io.varve.statemachine.store.rocksdb.KeyRange;

/**
 * {@code origins}: client, buffer → origin number and last sequence number. The empty key holds the
 * number of origins. The client id is length-prefixed to keep keys unique. Origin numbers keep the
 * names out of {@code by_origin}.
 */
public final class OriginsColumn extends Column {

  public static final String NAME = "origins";

  private static final byte[] COUNT_KEY = {};

  public OriginsColumn(Family family, int log) {
    super(family, KeyRange.prefixed(log));
  }

  public void put(Batch batch, OriginName name, long number, long last) {
    byte[] key = name.key();
    put(batch, key.length).write(key);
    ByteWriter value = batch.value(2 * Long.BYTES);
    value.writeLong(number);
    value.writeLong(last);
  }

  public void putCount(Batch batch, long count) {
    putLong(batch, COUNT_KEY, count);
  }

  public long count() {
    return getLong(COUNT_KEY);
  }

  /** An origin's stored state; both numbers are 0 if nothing of it has committed. */
  public Value find(OriginName name) {
    byte[] value = get(name.key());
    return value == null ? new Value(0, 0) : decode(value);
  }

  public static boolean isCount(byte[] key) {
    return key.length == 0;
  }

  public static Value decode(byte[] value) {
    ByteReader in = new ByteReader(value);
    return new Value(in.readLong(), in.readLong());
  }

  /**
   * An origin's stored state.
   *
   * @param number the origin's number, from 1 in log order
   * @param last the last sequence number that committed
   */
  public record Value(long number, long last) {}
}
