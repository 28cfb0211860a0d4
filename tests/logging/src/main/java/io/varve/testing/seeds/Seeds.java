package io.varve.testing.seeds;

import java.util.Properties;
import java.util.Random;

/**
 * The consecutive seeds of a randomized test. A slow test runs {@link #quick} in one method, and
 * {@link #remaining} in another that is tagged {@code extended} or {@code integration}.
 *
 * <p>{@code -Dvarve.simulation.runs=N} changes the number of seeds. {@code
 * -Dvarve.simulation.seed=N} replays one seed, or that number of seeds from N, in either method.
 */
public final class Seeds {
  private static final String SEED = "varve.simulation.seed";
  private static final String RUNS = "varve.simulation.runs";

  /** The quick tier runs one seed in this many, rounded up. */
  private static final int QUICK_DIVISOR = 20;

  private final long first;
  private final int count;
  private final boolean replay;

  /** One run of a test. */
  @FunctionalInterface
  public interface Check {
    void run(long seed) throws Exception;
  }

  private Seeds(long first, int count, boolean replay) {
    this.first = first;
    this.count = count;
    this.replay = replay;
  }

  /** Returns seeds that differ from build to build. */
  public static Seeds random(int count) {
    // The tiers draw separately. Starting at a multiple of the count keeps their seeds disjoint.
    return fixed((long) new Random().nextInt(1 << 24) * count, count);
  }

  /** Returns the same seeds in every build. */
  public static Seeds fixed(long first, int count) {
    return of(first, count, System.getProperties());
  }

  static Seeds of(long first, int count, Properties overrides) {
    String seed = overrides.getProperty(SEED);
    int runs =
        Integer.parseInt(overrides.getProperty(RUNS, String.valueOf(seed == null ? count : 1)));
    if (runs < 1) {
      throw new IllegalArgumentException(RUNS + " must be at least 1");
    }
    return new Seeds(seed == null ? first : Long.parseLong(seed), runs, seed != null);
  }

  /** Returns the first 5 % of the seeds. */
  public Seeds quick() {
    return replay ? this : new Seeds(first, 1 + (count - 1) / QUICK_DIVISOR, false);
  }

  /** Returns the seeds after the {@link #quick} ones. */
  public Seeds remaining() {
    int skipped = quick().count;
    return replay ? this : new Seeds(first + skipped, count - skipped, false);
  }

  public int count() {
    return count;
  }

  /** Returns whether the command line chose the seed. */
  public boolean isReplay() {
    return replay;
  }

  /** Runs each seed. The first failure ends the test, with the property that reproduces it. */
  public void forEach(Check check) {
    Thread thread = Thread.currentThread();
    String name = thread.getName();
    for (int i = 0; i < count; i++) {
      String property = "-D" + SEED + "=" + (first + i);
      // A run that hangs throws nothing, but JUnit's timeout reports the thread's name.
      thread.setName(name + " " + property);
      try {
        check.run(first + i);
      } catch (Exception | Error e) {
        throw new AssertionError(property + " fails: " + e, e);
      } finally {
        thread.setName(name);
      }
    }
  }

  /** Returns the properties that replay all these seeds, for assertions about their totals. */
  @Override
  public String toString() {
    return "-D" + SEED + "=" + first + " -D" + RUNS + "=" + count;
  }
}
