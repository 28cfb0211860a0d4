package io.varve.client.groups;

import java.util.concurrent.TimeUnit;

/**
 * How many deliveries a consumer holds: one for each handler, and as many more as they get through
 * while an answer travels. Slow handlers get none in advance, so that work goes where there is
 * room. Not thread-safe.
 */
final class Window {
  private static final double AHEAD_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
  private static final int MOST_AHEAD = 256;

  private final int concurrency;

  /** A moving average of what a delivery takes. */
  private double handlingNanos = 2 * AHEAD_NANOS;

  Window(int concurrency) {
    this.concurrency = concurrency;
  }

  int size() {
    return concurrency
        + (int) Math.min(MOST_AHEAD, concurrency * Math.floor(AHEAD_NANOS / handlingNanos));
  }

  void handled(long nanos) {
    // Bounded, so that one long pause is soon forgotten.
    handlingNanos += (Math.min((double) Math.max(nanos, 1), 2 * AHEAD_NANOS) - handlingNanos) / 8;
  }

  /** The handlers have not come to what was fetched in advance. */
  void shrink() {
    handlingNanos = 2 * AHEAD_NANOS;
  }
}
