package io.varve.node.cluster;

import io.varve.node.scheduling.Time;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Detects that this member stays behind the commit index without progress. One thread observes; any
 * may ask.
 */
final class StallDetector {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  /** Any change between samples counts as progress, as does a running snapshot installation. */
  record Sample(long appliedIndex, long snapshotBytesReceived, boolean installing) {}

  private final Time time;
  private @Nullable Sample behindAt;
  private long sinceNanos;
  private volatile Optional<String> reason = Optional.empty();

  StallDetector(Time time) {
    this.time = time;
  }

  void observe(Sample sample, long commitIndex) {
    if (sample.installing() || sample.appliedIndex() >= commitIndex) {
      reset();
    } else if (!sample.equals(behindAt)) {
      reset();
      behindAt = sample;
      sinceNanos = time.nanoTime();
    } else if (time.nanoTime() - sinceNanos >= TIMEOUT.toNanos()) {
      reason =
          Optional.of(
              "it is stalled at Raft index %d: behind the commit index without progress for over %d s"
                  .formatted(sample.appliedIndex(), TIMEOUT.toSeconds()));
    }
  }

  void reset() {
    behindAt = null;
    reason = Optional.empty();
  }

  /** Describes the stall; empty if there is none. */
  Optional<String> reason() {
    return reason;
  }
}
