package io.varve.client.internal.aggregates;

/**
 * Tracks how often other writers have outdated an aggregate's cached states. Thread-safe; a lost
 * update only drops a sample.
 */
final class Optimism {
  /** Deciding on a current state saves a read, but on a stale one wastes an append. */
  private static final double MAX_STALE_SHARE = 0.3;

  /** The weight of the newest sample in the moving average. */
  private static final double WEIGHT = 1.0 / 32;

  private volatile double staleShare;

  /** Whether deciding without a read is faster. */
  boolean pays() {
    return staleShare < MAX_STALE_SHARE;
  }

  void record(boolean wasStale) {
    double before = staleShare;
    staleShare = before + WEIGHT * ((wasStale ? 1 : 0) - before);
  }
}
