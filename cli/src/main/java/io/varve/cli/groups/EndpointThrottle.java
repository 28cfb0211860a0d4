package io.varve.cli.groups;

import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Paces all requests to an overloaded endpoint, so that its outage does not use up the attempts of
 * every source. The interval doubles with each overload and halves with each success. Thread-safe.
 */
final class EndpointThrottle {
  private static final long FIRST_INTERVAL = Duration.ofMillis(100).toNanos();
  private static final long MIN_INTERVAL = Duration.ofMillis(10).toNanos();
  private static final long MAX_INTERVAL = Duration.ofMinutes(1).toNanos();

  private final LongSupplier nanoTime;
  private long interval;
  private long nextRequest;
  private long slowedAt;

  EndpointThrottle(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.nextRequest = nanoTime.getAsLong();
    this.slowedAt = nextRequest - 1;
  }

  /** Whether a request may be sent now; if so, it counts as sent. */
  synchronized boolean tryAcquire() {
    long now = nanoTime.getAsLong();
    if (now - nextRequest < 0) {
      return false;
    }
    nextRequest = now + interval;
    return true;
  }

  /** Returns how long the endpoint is paused. Requests that were in flight together count once. */
  synchronized Duration overloaded(long sentAt, Duration retryAfter) {
    long now = nanoTime.getAsLong();
    if (sentAt - slowedAt > 0) {
      slowedAt = now;
      interval = Math.min(MAX_INTERVAL, Math.max(FIRST_INTERVAL, 2 * interval));
    }
    long pause = Math.max(nextRequest - now, Math.max(interval, retryAfter.toNanos()));
    nextRequest = now + pause;
    return Duration.ofNanos(pause);
  }

  synchronized void succeeded(long sentAt) {
    if (sentAt - slowedAt > 0) {
      interval = interval / 2 < MIN_INTERVAL ? 0 : interval / 2;
    }
  }
}
