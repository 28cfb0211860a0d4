package io.varve.client.groups;

import java.util.concurrent.TimeUnit;

/**
 * Sizes a consumer's prefetch window: one delivery per handler, plus as many as the handlers finish
 * during a round trip. Slow handlers get no prefetch, so work goes to consumers with capacity. Not
 * thread-safe.
 */
final class PrefetchWindow {
  private static final double AHEAD_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
  private static final int MAX_AHEAD = 256;

  private final int concurrency;

  /** The moving average of the time to handle a delivery. */
  private double handlingNanos = 2 * AHEAD_NANOS;

  PrefetchWindow(int concurrency) {
    this.concurrency = concurrency;
  }

  int size() {
    return concurrency
        + (int) Math.min(MAX_AHEAD, concurrency * Math.floor(AHEAD_NANOS / handlingNanos));
  }

  void handled(long nanos) {
    // Bounded, so that one long pause is soon forgotten.
    handlingNanos += (Math.min((double) Math.max(nanos, 1), 2 * AHEAD_NANOS) - handlingNanos) / 8;
  }

  /** Resets the prefetch to zero after a prefetched delivery waited too long. */
  void shrink() {
    handlingNanos = 2 * AHEAD_NANOS;
  }
}
