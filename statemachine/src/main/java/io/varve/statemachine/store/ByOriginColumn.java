package io.varve.statemachine.store;

import io.varve.statemachine.ByteReader;
import io.varve.statemachine.ByteWriter;

/**
 * {@code by_origin}: an origin's number, a number of its own → position; 0 for a void. The row of
 * an event that has expired is deleted.
 */
final class ByOriginColumn extends Column {

  static final String NAME = "by_origin";

  /** What the numbers of this log's lists begin after. */
  private final long lists;

  ByOriginColumn(Family family, int log) {
    super(family, KeyRange.lists(log));
    this.lists = log * KeyRange.LISTS_PER_LOG;
  }

  void put(Batch batch, long origin, long number, long position) {
    ByteWriter out = put(batch, 2 * Long.BYTES);
    out.writeLong(lists + origin);
    out.writeLong(number);
    batch.value(Long.BYTES).writeLong(position);
  }

  /**
   * Where a number stands that landed; 0 if it is a void, {@link StagedOrigin#EXPIRED} if it has
   * expired.
   */
  long position(long origin, long number) {
    byte[] value = get(key(origin, number));
    return value == null ? StagedOrigin.EXPIRED : new ByteReader(value).readLong();
  }

  /** Whether a number has landed. */
  boolean contains(long origin, long number) {
    return get(key(origin, number)) != null;
  }

  byte[] key(long origin, long number) {
    return Keys.of(lists + origin, number);
  }

  static long origin(byte[] key) {
    return Keys.first(key) % KeyRange.LISTS_PER_LOG;
  }
}
