package io.varve.client.internal.retry;

import io.varve.client.RetryPolicy;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Exponential backoff with jitter. Not thread-safe. */
public final class Backoff {

  private final RetryPolicy policy;
  private final Supplier<? extends Random> random;
  private int failures;

  public Backoff(RetryPolicy policy) {
    this(policy, ThreadLocalRandom::current);
  }

  /** Uses a custom source of randomness, which is obtained on the calling thread. */
  public Backoff(RetryPolicy policy, Supplier<? extends Random> random) {
    this.policy = policy;
    this.random = random;
  }

  /** Resets the delay after a success. */
  public void reset() {
    failures = 0;
  }

  /** The number of consecutive failures. */
  public int failures() {
    return failures;
  }

  /** Counts a failure and returns the delay in nanoseconds, at least {@code atLeastNanos}. */
  public long nextNanos(long atLeastNanos) {
    long capped = longestNanos(policy, failures++);
    // Add jitter to the node's retry-after, so that callers do not all retry together.
    return atLeastNanos + random.get().nextLong(capped + 1);
  }

  /** Counts a failure and returns the delay of {@link #spacedMillis}. */
  public Duration nextSpaced() {
    return Duration.ofMillis(spacedMillis(policy, failures++, random.get()));
  }

  /**
   * Returns a delay of which only half is random (equal jitter), so that a retry is never
   * immediate.
   *
   * @param earlier the number of consecutive failures before this one
   */
  static long spacedMillis(RetryPolicy policy, int earlier, Random random) {
    long longest = Math.max(1, TimeUnit.NANOSECONDS.toMillis(longestNanos(policy, earlier)));
    return longest - random.nextLong(longest / 2 + 1);
  }

  static long longestNanos(RetryPolicy policy, int earlier) {
    double grown =
        (double) policy.initialBackoff().toNanos()
            * Math.pow(policy.multiplier(), Math.min(earlier, 64));
    return (long) Math.min(grown, (double) policy.maxBackoff().toNanos());
  }
}
