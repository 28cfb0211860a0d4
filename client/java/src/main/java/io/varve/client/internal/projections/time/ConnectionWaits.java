package io.varve.client.internal.projections.time;

import java.time.Duration;
import java.util.OptionalLong;

/** Records when a store had to wait for a database connection. Thread-safe. */
public final class ConnectionWaits {
  /** Connecting takes less. */
  private static final long MIN_NANOS = Duration.ofMillis(100).toNanos();

  // Guarded by this.
  private OptionalLong waitingSince = OptionalLong.empty();
  private long lastStart = System.nanoTime();
  private long lastEnd = lastStart;

  /** Begins a wait, which continues through failed attempts until {@link #obtained}. */
  public synchronized void requested() {
    waitingSince = OptionalLong.of(waitingSince.orElse(System.nanoTime()));
  }

  public synchronized void obtained() {
    long now = System.nanoTime();
    if (now - waitingSince.orElse(now) >= MIN_NANOS) {
      lastStart = waitingSince.getAsLong();
      lastEnd = now;
    }
    waitingSince = OptionalLong.empty();
  }

  /** How much of the period that ends now was spent in the current and the last long wait. */
  public synchronized Duration within(Duration period) {
    long now = System.nanoTime();
    long from = now - period.toNanos();
    return Duration.ofNanos(
        overlap(lastStart, lastEnd, from) + overlap(waitingSince.orElse(now), now, from));
  }

  private static long overlap(long start, long end, long from) {
    return end - start < MIN_NANOS ? 0 : Math.max(0, Math.min(end - start, end - from));
  }
}
