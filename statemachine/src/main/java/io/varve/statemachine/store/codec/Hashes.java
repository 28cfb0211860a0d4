package io.varve.statemachine.store.codec;

/** Hashing for tables in memory. No stored value depends on it. */
public final class Hashes {
  private static final long ODD = 0x9E3779B97F4A7C15L;

  private Hashes() {}

  /** Spreads a value's bits over the whole result. */
  public static long mix(long value) {
    return (value * ODD) ^ Math.multiplyHigh(value, ODD);
  }
}
