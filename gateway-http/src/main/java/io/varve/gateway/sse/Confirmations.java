package io.varve.gateway.sse;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Tells one client when its stream was last known to be current. A heartbeat cannot, because a
 * gateway that is cut off from the cluster sends those too. Not thread-safe.
 */
final class Confirmations {
  private final LogHistory history;
  private final long openedNanos;
  private final Duration interval;

  /** Kept until the stream has reached it: on a busy log, a newer head may always be ahead. */
  private @Nullable ConfirmedHead awaited;

  private @Nullable ConfirmedHead sent;

  /**
   * @param openedNanos when the stream's request arrived
   */
  Confirmations(LogHistory history, long openedNanos, Duration interval) {
    this.history = history;
    this.openedNanos = openedNanos;
    this.interval = interval;
  }

  /** Returns the frame that is due, if the stream has queued all events up to {@code upTo}. */
  Optional<Frame> due(long upTo, long nowNanos) {
    if (awaited == null) {
      long earliest = sent == null ? openedNanos : sent.requestedNanos() + interval.toNanos();
      awaited = nowNanos - earliest < 0 ? null : history.confirmedSince(earliest);
    }
    if (awaited == null || awaited.position() > upTo) {
      return Optional.empty();
    }
    sent = awaited;
    awaited = null;
    return Optional.of(
        Frame.confirmed(upTo, TimeUnit.NANOSECONDS.toMillis(sent.requestedNanos() - openedNanos)));
  }
}
