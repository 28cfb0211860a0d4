package io.varve.client.retry;

import io.varve.client.RetryPolicy;
import io.varve.client.UnavailableException;
import java.util.concurrent.TimeUnit;

/**
 * How often one decision is made again after a conflict, and how soon. One for each decision; not
 * thread-safe.
 */
public final class DecisionRetry {

  /** How many attempts there are at most, whatever the policy allows. */
  static final int MAX_ATTEMPTS = 1_000;

  private final RetryPolicy policy;
  private final Backoff backoff;

  /** Before the first attempt. */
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

  /**
   * Waits before the next attempt.
   *
   * @param next what follows, for the message: "the decision was made again"
   * @throws UnavailableException if the thread is interrupted
   */
  public void pause(String next) {
    try {
      TimeUnit.NANOSECONDS.sleep(nextNanos());
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new UnavailableException("interrupted before " + next, interrupted);
    }
  }
}
