package io.varve.client.commands;

import io.varve.client.RetryPolicy;
import io.varve.client.internal.aggregates.DecisionStates;
import io.varve.client.retry.DecisionRetry;
import java.util.Optional;

/**
 * Decides whether one execution runs its command again. A run on a cached state that turns out
 * unproven is repeated on states from the log, and does not count. Not thread-safe.
 */
final class Attempts {
  /** What follows an append. */
  enum Next {
    RETURN,
    RUN_NOW,
    RUN_AFTER_DELAY
  }

  private final DecisionRetry retries;
  private boolean mayRepeat;
  private boolean isRepeated;
  private int number = 1;

  /** The policy is empty unless the application has chosen one. */
  Attempts(Optional<RetryPolicy> policy) {
    this.retries = new DecisionRetry(policy.orElse(RetryPolicy.forConflicts()));
    this.mayRepeat = policy.isPresent();
  }

  /** Called when the command loads an aggregate, which makes it one that is retried by default. */
  void allowRepeats() {
    mayRepeat = true;
  }

  /** Whether this run may decide on states that may be stale. */
  boolean mayBeStale() {
    return !isRepeated && mayRepeat && retries.mayFollow(1);
  }

  boolean isRepeated() {
    return isRepeated;
  }

  /** The number of this attempt, from 1. */
  int number() {
    return number;
  }

  DecisionRetry retries() {
    return retries;
  }

  /** Whether to repeat a run that has appended nothing, because its states may have been stale. */
  boolean repeatsUnproven(DecisionStates states) {
    isRepeated |= states.isUnverified();
    return states.isUnverified();
  }

  Next afterFailure(Throwable failure, DecisionStates states) {
    boolean isRefusal =
        failure instanceof CommandFailedException || DecisionStates.isRefusal(failure);
    return isRefusal && repeatsUnproven(states) ? Next.RUN_NOW : Next.RETURN;
  }

  Next after(CommandResult result, DecisionStates states) {
    if (!(result instanceof CommandResult.ConcurrencyViolation)) {
      return Next.RETURN;
    }
    if (repeatsUnproven(states)) {
      return Next.RUN_NOW;
    }
    if (!mayRepeat || !retries.mayFollow(number)) {
      return Next.RETURN;
    }
    number++;
    isRepeated = true;
    return Next.RUN_AFTER_DELAY;
  }
}
