package io.varve.statemachine.store;

import java.util.Arrays;

/**
 * One log's part of a column family.
 *
 * @param prefix what stands before each of its keys
 * @param first the least whole key
 * @param end the least whole key of what follows
 */
@SuppressWarnings("ArrayRecordComponent") // never compared or changed
record KeyRange(byte[] prefix, byte[] first, byte[] end) {

  /** The numbers of a log's lists stay below this; a list's key has the log's number above them. */
  static final long LISTS_PER_LOG = 1L << 40;

  private static final byte[] NONE = {};

  // No key of the default log begins with FF FE or FF FF: neither UTF-8 nor a name's length can.
  private static final long IDS = 0xFFFEL << 48;
  private static final long PREFIXED = 0xFFFFL << 48;

  /** In a column family whose keys get the log's number before them; the default log's get none. */
  static KeyRange prefixed(int log) {
    return log == 0 ? new KeyRange(NONE, NONE, Keys.of(IDS)) : under(PREFIXED + log);
  }

  /**
   * Where a log has more of its appends: in {@code names} their ids, in {@code appends} landings.
   */
  static KeyRange appendIds(int log) {
    return under(IDS + log);
  }

  /** In a column family whose keys begin with the number of a list. */
  static KeyRange lists(int log) {
    return new KeyRange(
        NONE, log == 0 ? NONE : Keys.of(log * LISTS_PER_LOG), Keys.of((log + 1L) * LISTS_PER_LOG));
  }

  private static KeyRange under(long prefix) {
    return new KeyRange(Keys.of(prefix), Keys.of(prefix), Keys.of(prefix + 1));
  }

  /** A key as it is stored. */
  byte[] whole(byte[] key) {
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
