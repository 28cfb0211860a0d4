package io.varve.client.retry;

import io.varve.client.RetryPolicy;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** How long to wait before the next attempt: exponential, with jitter. Not thread-safe. */
public final class Backoff {

  private final RetryPolicy policy;
  private final Supplier<? extends Random> random;
  private int failures;

  /** Starts before the first attempt. */
  public Backoff(RetryPolicy policy) {
    this(policy, ThreadLocalRandom::current);
  }

  /** The same, with chance as the calling thread has it. */
  public Backoff(RetryPolicy policy, Supplier<? extends Random> random) {
    this.policy = policy;
    this.random = random;
  }

  /** Something succeeded: the next failure is the first again. */
  public void reset() {
    failures = 0;
  }

  /** How many failures there were in a row. */
  public int failures() {
    return failures;
  }

  /** Counts a failure and says how long to wait, in nanoseconds, at least {@code atLeastNanos}. */
  public long nextNanos(long atLeastNanos) {
    long capped = longestNanos(policy, failures++);
    // What a node asks for is a floor; the jitter goes on top, so that callers do not return at
    // once.
    return atLeastNanos + random.get().nextLong(capped + 1);
  }

  /** Counts a failure and says how long to wait, as {@link #spacedMillis} does. */
  public Duration nextSpaced() {
    return Duration.ofMillis(spacedMillis(policy, failures++));
  }

  /**
   * A wait of which chance decides only half, so that attempts never follow each other at once.
   *
   * @param earlier how many failures there were in a row before this one
   */
  public static long spacedMillis(RetryPolicy policy, int earlier) {
    long longest = Math.max(1, TimeUnit.NANOSECONDS.toMillis(longestNanos(policy, earlier)));
    return longest - ThreadLocalRandom.current().nextLong(longest / 2 + 1);
  }

  static long longestNanos(RetryPolicy policy, int earlier) {
    double grown =
        (double) policy.initialBackoff().toNanos()
            * Math.pow(policy.multiplier(), Math.min(earlier, 64));
    return (long) Math.min(grown, (double) policy.maxBackoff().toNanos());
  }
}
