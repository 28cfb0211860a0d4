package io.varve.statemachine.store.rocksdb;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/** Fixed-width big-endian keys, which sort in numeric order. */
public final class Keys {

  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

  private Keys() {}

  public static byte[] of(long number) {
    byte[] key = new byte[Long.BYTES];
    LONG.set(key, 0, number);
    return key;
  }

  public static byte[] of(long first, long second) {
    byte[] key = new byte[2 * Long.BYTES];
    LONG.set(key, 0, first);
    LONG.set(key, Long.BYTES, second);
    return key;
  }

  /** A key of {@code meta}: one byte for the kind of row, then a number. */
  public static byte[] tagged(int kind, long number) {
    byte[] key = new byte[1 + Long.BYTES];
    key[0] = (byte) kind;
    LONG.set(key, 1, number);
    return key;
  }

  public static void setLong(byte[] bytes, int offset, long number) {
    LONG.set(bytes, offset, number);
  }

  public static long first(byte[] key) {
    return (long) LONG.get(key, 0);
  }

  public static long second(byte[] key) {
    return (long) LONG.get(key, Long.BYTES);
  }
}
