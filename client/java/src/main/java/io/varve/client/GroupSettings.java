package io.varve.client;

import java.time.Duration;
import java.util.Objects;
import java.util.Optional;

/**
 * The delivery settings of a consumer group. Start from {@link #defaults()}. The node validates the
 * ranges.
 *
 * @param filter the events to deliver; empty = all. The erasure notices of all sources that it can
 *     match arrive too; system sources only if the filter names them
 * @param timeToAnswer the ack timeout of a delivery; 100 ms to a day
 * @param attempts the number of failures of one event after which its source is parked
 *     (dead-lettered); 1 to 1,000,000
 * @param backoff the delay after an event's first failure, doubled after each further one; up to a
 *     day
 * @param maxBackoff the maximum delay; from {@code backoff} to a day
 * @param maxBehind how many sources per log may be in flight, backing off or parked at once; 1 to
 *     4,096
 * @param retryParked how long after its last failure a parked source gets one more attempt; 1 s to
 *     a day, which requires format level 5, or zero for never
 */
public record GroupSettings(
    Optional<Filter> filter,
    Duration timeToAnswer,
    int attempts,
    Duration backoff,
    Duration maxBackoff,
    int maxBehind,
    Duration retryParked) {
  public GroupSettings {
    Objects.requireNonNull(filter, "filter");
    Objects.requireNonNull(timeToAnswer, "timeToAnswer");
    Objects.requireNonNull(backoff, "backoff");
    Objects.requireNonNull(maxBackoff, "maxBackoff");
    Objects.requireNonNull(retryParked, "retryParked");
    // The server refuses it too, but a consumer of an existing group never sends its settings.
    if (filter.filter(Filter::hasFields).isPresent()) {
      throw new InvalidArgumentException(
          "a group cannot filter by a field index: select the event types, and test the value in"
              + " the handler",
          "filter");
    }
    if (attempts < 1 || maxBehind < 1) {
      throw new IllegalArgumentException(
          "attempts and maxBehind must be at least 1, not " + attempts + " and " + maxBehind);
    }
  }

  /**
   * Returns the defaults: all events, 30 s to answer, 10 attempts, backoff from 1 s to a minute,
   * {@code maxBehind} 4,096, no retries of parked sources.
   */
  public static GroupSettings defaults() {
    return new GroupSettings(
        Optional.empty(),
        Duration.ofSeconds(30),
        10,
        Duration.ofSeconds(1),
        Duration.ofMinutes(1),
        4_096,
        Duration.ZERO);
  }

  /** Returns a copy with this filter. */
  public GroupSettings withFilter(Filter only) {
    return new GroupSettings(
        Optional.of(only), timeToAnswer, attempts, backoff, maxBackoff, maxBehind, retryParked);
  }

  /** Returns a copy with this time to answer. */
  public GroupSettings withTimeToAnswer(Duration time) {
    return new GroupSettings(filter, time, attempts, backoff, maxBackoff, maxBehind, retryParked);
  }

  /** Returns a copy with this number of attempts. */
  public GroupSettings withAttempts(int count) {
    return new GroupSettings(
        filter, timeToAnswer, count, backoff, maxBackoff, maxBehind, retryParked);
  }

  /** Returns a copy with this initial and maximum backoff. */
  public GroupSettings withBackoff(Duration first, Duration longest) {
    return new GroupSettings(
        filter, timeToAnswer, attempts, first, longest, maxBehind, retryParked);
  }

  /** Returns a copy with this {@code maxBehind}. */
  public GroupSettings withMaxBehind(int sources) {
    return new GroupSettings(
        filter, timeToAnswer, attempts, backoff, maxBackoff, sources, retryParked);
  }

  /** Returns a copy that retries parked sources at this interval; zero = never. */
  public GroupSettings withRetryParked(Duration interval) {
    return new GroupSettings(
        filter, timeToAnswer, attempts, backoff, maxBackoff, maxBehind, interval);
  }
}
