package io.varve.statemachine.store.column;

import com.google.protobuf.InvalidProtocolBufferException;
import io.varve.proto.replicated.v1.StoredIndexes;
import io.varve.statemachine.FieldIndexes;
import io.varve.statemachine.StoreException;
import io.varve.statemachine.store.rocksdb.Batch;
import io.varve.statemachine.store.rocksdb.Column;
import io.varve.statemachine.store.rocksdb.Family;
import io.varve.statemachine.store.rocksdb.KeyRange;
import java.util.Arrays;
import org.rocksdb.ReadOptions;

/**
 * In {@code meta}: a log's field indexes and, in a row of their own because appends change them,
 * their counts.
 */
public final class IndexesColumn extends Column {
  private static final byte[] INDEXES_KEY = {16};
  private static final byte[] COUNTS_KEY = {17};

  public IndexesColumn(Family meta, int log) {
    super(meta, KeyRange.prefixed(log));
  }

  /** Whether a log's {@code meta} key belongs to this column. */
  static boolean has(byte[] key) {
    return Arrays.equals(key, INDEXES_KEY) || Arrays.equals(key, COUNTS_KEY);
  }

  /** Whether a row of this column decodes. May throw if it does not. */
  static boolean isWellFormed(byte[] key, byte[] value) {
    if (Arrays.equals(key, COUNTS_KEY)) {
      var _ = IndexCounts.decode(value);
      return true;
    }
    return has(key) && decode(value).all().stream().allMatch(index -> index.remaining() >= 0);
  }

  public FieldIndexes read(ReadOptions options) {
    byte[] row = get(options, INDEXES_KEY);
    return row == null ? FieldIndexes.NONE : decode(row);
  }

  private static FieldIndexes decode(byte[] row) {
    try {
      return new FieldIndexes(StoredIndexes.parseFrom(row));
    } catch (InvalidProtocolBufferException e) {
      throw new StoreException("the field indexes cannot be read: " + e.getMessage(), e);
    }
  }

  public IndexCounts counts(ReadOptions options) {
    byte[] row = get(options, COUNTS_KEY);
    return row == null ? new IndexCounts() : IndexCounts.decode(row);
  }

  public void put(Batch batch, FieldIndexes indexes) {
    putEncoded(batch, INDEXES_KEY, indexes.stored().toByteArray());
  }

  public void putCounts(Batch batch, FieldIndexes indexes, IndexCounts counts) {
    putEncoded(batch, COUNTS_KEY, counts.encode(indexes));
  }
}
