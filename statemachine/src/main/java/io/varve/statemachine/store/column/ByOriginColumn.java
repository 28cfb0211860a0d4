package io.varve.statemachine.store.column;

import io.varve.statemachine.ByteReader;
import io.varve.statemachine.ByteWriter;
import io.varve.statemachine.TrailingVoids;
import io.varve.statemachine.store.rocksdb.Batch;
import io.varve.statemachine.store.rocksdb.Column;
import io.varve.statemachine.store.rocksdb.Family;
import io.varve.statemachine.store.rocksdb.KeyRange;
import io.varve.statemachine.store.rocksdb.Keys;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * {@code by_origin}: origin number, sequence number → position; 0 for a void. The row of an expired
 * event is deleted. A void for an event lost in a restore has one extra byte.
 */
public final class ByOriginColumn extends Column {

  public static final String NAME = "by_origin";
  public static final long EXPIRED = -1;

  private static final byte[] LOST = {0, 0, 0, 0, 0, 0, 0, 0, 1};

  /** Bounds the work of a read, since a client can push any number of voids. */
  private static final int MAX_SCANNED_VOIDS = 100_000;

  /** The offset of this log's list numbers. */
  private final long lists;

  public ByOriginColumn(Family family, int log) {
    super(family, KeyRange.lists(log));
    this.lists = log * KeyRange.LISTS_PER_LOG;
  }

  public void put(Batch batch, long origin, long number, long position) {
    ByteWriter out = put(batch, 2 * Long.BYTES);
    out.writeLong(lists + origin);
    out.writeLong(number);
    batch.value(Long.BYTES).writeLong(position);
  }

  /**
   * The position of a sequence number that has committed; 0 for a void, {@link #EXPIRED} if its
   * event has expired.
   */
  public long position(long origin, long number) {
    byte[] value = get(key(origin, number));
    return value == null ? EXPIRED : new ByteReader(value).readLong();
  }

  public void putLost(Batch batch, long origin, long number) {
    put(batch, 2 * Long.BYTES).write(key(origin, number));
    batch.value(LOST.length).write(LOST);
  }

  public boolean isLost(long origin, long number) {
    return isLost(get(key(origin, number)));
  }

  public static boolean isLost(byte @Nullable [] value) {
    return Arrays.equals(value, LOST);
  }

  public TrailingVoids trailingVoids(OriginsColumn.Value origin) {
    List<Long> others = new ArrayList<>();
    long number = origin.last();
    for (; number > origin.last() - MAX_SCANNED_VOIDS; number--) {
      byte[] value = get(key(origin.number(), number));
      if (value == null || Keys.first(value) != 0) {
        break;
      }
      if (!isLost(value)) {
        others.add(number);
      }
    }
    return new TrailingVoids(number, origin.last() - number - others.size(), others);
  }

  /** Whether a sequence number has a row. */
  public boolean contains(long origin, long number) {
    return get(key(origin, number)) != null;
  }

  public byte[] key(long origin, long number) {
    return Keys.of(lists + origin, number);
  }

  public static long origin(byte[] key) {
    return Keys.first(key) % KeyRange.LISTS_PER_LOG;
  }
}
