package io.varve.client.internal.retry;

import io.varve.client.RetryPolicy;

/** Tracks the retries of one decision after conflicts. Not thread-safe. */
public final class DecisionRetry {

  /** Caps the policy's number of attempts. */
  static final int MAX_ATTEMPTS = 1_000;

  private final RetryPolicy policy;
  private final Backoff backoff;

  public DecisionRetry(RetryPolicy policy) {
    this.policy = policy;
    this.backoff = new Backoff(policy);
  }

  /**
   * Whether another attempt may follow.
   *
   * @param attempts how many were made; 1 or more
   */
  public boolean mayFollow(int attempts) {
    return attempts < Math.min(policy.maxAttempts(), MAX_ATTEMPTS);
  }

  /** How long to wait before the next attempt, in nanoseconds; longer each time. */
  public long nextNanos() {
    return backoff.nextNanos(0);
  }
}
