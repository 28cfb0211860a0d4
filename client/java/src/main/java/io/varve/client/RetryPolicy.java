package io.varve.client;

import java.time.Duration;

/**
 * The client's retry policy: exponential backoff with full jitter, within the deadline.
 *
 * <p>Appends are retried with the same append id and events, so they commit once. Reads and
 * subscriptions resume where they stopped.
 *
 * @param initialBackoff the maximum delay before the second attempt
 * @param maxBackoff the maximum delay before any attempt
 * @param multiplier the growth factor of the delay; at least 1
 * @param maxAttempts the maximum number of attempts, including the first; at least 1. For reads and
 *     subscriptions it counts consecutive failures without progress
 */
public record RetryPolicy(
    Duration initialBackoff, Duration maxBackoff, double multiplier, int maxAttempts) {

  private static final RetryPolicy DEFAULTS =
      new RetryPolicy(Duration.ofMillis(20), Duration.ofMillis(500), 2.0, Integer.MAX_VALUE);
  private static final RetryPolicy NONE =
      new RetryPolicy(Duration.ofMillis(20), Duration.ofMillis(500), 2.0, 1);

  public RetryPolicy {
    Durations.requirePositive(initialBackoff, "initialBackoff");
    Durations.requirePositive(maxBackoff, "maxBackoff");
    if (maxBackoff.compareTo(initialBackoff) < 0) {
      throw new IllegalArgumentException("maxBackoff is shorter than initialBackoff");
    }
    if (!(multiplier >= 1.0)) {
      throw new IllegalArgumentException("multiplier must be at least 1: " + multiplier);
    }
    if (maxAttempts < 1) {
      throw new IllegalArgumentException("maxAttempts must be at least 1: " + maxAttempts);
    }
  }

  /** Backs off from 20 ms, doubling up to 500 ms, until the deadline. */
  public static RetryPolicy defaults() {
    return DEFAULTS;
  }

  /**
   * Backs off as {@link #defaults} does, for 40 attempts in about ten seconds. A command that loads
   * an aggregate has this policy unless it is given another.
   */
  public static RetryPolicy forConflicts() {
    return DEFAULTS.withMaxAttempts(40);
  }

  /** One attempt only. */
  public static RetryPolicy none() {
    return NONE;
  }

  /** Returns a copy with this number of attempts. */
  public RetryPolicy withMaxAttempts(int maxAttempts) {
    return new RetryPolicy(initialBackoff, maxBackoff, multiplier, maxAttempts);
  }
}
