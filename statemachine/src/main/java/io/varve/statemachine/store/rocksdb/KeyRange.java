package io.varve.statemachine.store.rocksdb;

import java.util.Arrays;

/**
 * One log's key range in a column family.
 *
 * @param prefix prepended to each key
 * @param first the lower bound of the stored keys, inclusive
 * @param end their upper bound, exclusive
 */
@SuppressWarnings("ArrayRecordComponent") // never compared or changed
public record KeyRange(byte[] prefix, byte[] first, byte[] end) {

  /** The bound of a log's list numbers. In a key, the higher bits hold the log number. */
  public static final long LISTS_PER_LOG = 1L << 40;

  private static final byte[] NONE = {};

  // No key of the default log begins with FF FE or FF FF: neither UTF-8 nor a name's length can.
  private static final long IDS = 0xFFFEL << 48;
  private static final long PREFIXED = 0xFFFFL << 48;

  /** The range of keys prefixed by the log number. The default log has no prefix. */
  public static KeyRange prefixed(int log) {
    return log == 0 ? new KeyRange(NONE, NONE, Keys.of(IDS)) : under(PREFIXED + log);
  }

  /** A log's second range: append ids in {@code names}, landings in {@code appends}. */
  public static KeyRange appendIds(int log) {
    return under(IDS + log);
  }

  /** The range of keys that start with one of the log's list numbers. */
  public static KeyRange lists(int log) {
    return new KeyRange(
        NONE, log == 0 ? NONE : Keys.of(log * LISTS_PER_LOG), Keys.of((log + 1L) * LISTS_PER_LOG));
  }

  private static KeyRange under(long prefix) {
    return new KeyRange(Keys.of(prefix), Keys.of(prefix), Keys.of(prefix + 1));
  }

  /** Prepends the prefix to a key. */
  public byte[] whole(byte[] key) {
    if (prefix.length == 0) {
      return key;
    }
    byte[] whole = Arrays.copyOf(prefix, prefix.length + key.length);
    System.arraycopy(key, 0, whole, prefix.length, key.length);
    return whole;
  }

  boolean contains(byte[] whole) {
    return Arrays.compareUnsigned(whole, first) >= 0 && Arrays.compareUnsigned(whole, end) < 0;
  }
}
