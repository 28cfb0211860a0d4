package io.varve.faults;

import io.varve.testing.Eventually;
import java.time.Duration;

/** Scales the fault tests: short by default, long with {@code -Dvarve.faults.long=true}. */
final class TestScale {
  private static final boolean LONG = Boolean.getBoolean("varve.faults.long");

  /** The timeout for waits. Long runs wait for a hundred times as much work. */
  static final Duration TIMEOUT = Eventually.TIMEOUT.multipliedBy(LONG ? 5 : 1);

  private TestScale() {}

  static boolean isLong() {
    return LONG;
  }

  static int of(int inShortRuns, int inLongRuns) {
    return LONG ? inLongRuns : inShortRuns;
  }

  /** Prints and returns a test's seed: {@code varve.faults.seed} if set, otherwise a new one. */
  static long seed(String test) {
    Long given = Long.getLong("varve.faults.seed");
    long seed = given != null ? given : System.nanoTime();
    System.out.println(test + ": -Dvarve.faults.seed=" + seed);
    return seed;
  }
}
