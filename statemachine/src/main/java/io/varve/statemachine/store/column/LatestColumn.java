package io.varve.statemachine.store.column;

import io.varve.statemachine.ByteWriter;
import io.varve.statemachine.store.rocksdb.Batch;
import io.varve.statemachine.store.rocksdb.Column;
import io.varve.statemachine.store.rocksdb.Family;
import io.varve.statemachine.store.rocksdb.KeyRange;
import io.varve.statemachine.store.rocksdb.Keys;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** {@code latest}: source number, key → position of the newest event with that key. */
public final class LatestColumn extends Column {

  public static final String NAME = "latest";

  /** The offset of this log's list numbers. */
  private final long lists;

  public LatestColumn(Family family, int log) {
    super(family, KeyRange.lists(log));
    this.lists = log * KeyRange.LISTS_PER_LOG;
  }

  public void put(Batch batch, long source, String key, long position) {
    byte[] utf8 = key.getBytes(StandardCharsets.UTF_8);
    ByteWriter out = put(batch, Long.BYTES + utf8.length);
    out.writeLong(lists + source);
    out.write(utf8);
    batch.value(Long.BYTES).writeLong(position);
  }

  /** The position of the newest event with a key; 0 if there is none. */
  public long find(long source, String key) {
    return getLong(key(source, key));
  }

  public byte[] key(long source, String key) {
    byte[] utf8 = key.getBytes(StandardCharsets.UTF_8);
    byte[] whole = Arrays.copyOf(Keys.of(lists + source), Long.BYTES + utf8.length);
    System.arraycopy(utf8, 0, whole, Long.BYTES, utf8.length);
    return whole;
  }

  public static long source(byte[] key) {
    return Keys.first(key) % KeyRange.LISTS_PER_LOG;
  }

  public static String key(byte[] key) {
    return new String(Arrays.copyOfRange(key, Long.BYTES, key.length), StandardCharsets.UTF_8);
  }
}
