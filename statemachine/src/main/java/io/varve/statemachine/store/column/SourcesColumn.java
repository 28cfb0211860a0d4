package io.varve.statemachine.store.column;

import io.varve.statemachine.store.rocksdb.Batch;
import io.varve.statemachine.store.rocksdb.Column;
import io.varve.statemachine.store.rocksdb.Family;
import io.varve.statemachine.store.rocksdb.KeyRange;
import java.nio.charset.StandardCharsets;

/** {@code sources}: source → its number, from 1 in log order. Keeps names out of other keys. */
public final class SourcesColumn extends Column {

  public static final String NAME = "sources";

  public SourcesColumn(Family family, int log) {
    super(family, KeyRange.prefixed(log));
  }

  public void put(Batch batch, String source, long number) {
    putLong(batch, key(source), number);
  }

  /** A source's number; 0 if it does not exist. */
  public long number(String source) {
    return getLong(key(source));
  }

  public static String source(byte[] key) {
    return new String(key, StandardCharsets.UTF_8);
  }

  public static byte[] key(String source) {
    return source.getBytes(StandardCharsets.UTF_8);
  }
}
