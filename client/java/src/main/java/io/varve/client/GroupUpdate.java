package io.varve.client;

import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;

/**
 * Changes to some of a group's {@linkplain GroupSettings settings}; an empty component keeps its
 * value. Start from {@link #none()}. The node validates the ranges.
 */
public record GroupUpdate(
    Optional<Duration> timeToAnswer,
    OptionalInt attempts,
    Optional<Duration> backoff,
    Optional<Duration> maxBackoff,
    OptionalInt maxBehind,
    Optional<Duration> retryParked,
    Optional<Filter> filter) {

  public GroupUpdate {
    Objects.requireNonNull(timeToAnswer, "timeToAnswer");
    Objects.requireNonNull(backoff, "backoff");
    Objects.requireNonNull(maxBackoff, "maxBackoff");
    Objects.requireNonNull(retryParked, "retryParked");
    Objects.requireNonNull(filter, "filter");
    if (attempts.orElse(1) < 1 || maxBehind.orElse(1) < 1) {
      throw new IllegalArgumentException(
          "attempts and maxBehind must be at least 1, not "
              + Math.min(attempts.orElse(1), maxBehind.orElse(1)));
    }
  }

  /**
   * A group's settings before and after an update. They are equal if nothing changed, or if the
   * call was retried after a lost response.
   *
   * @param filterAppliesAfter if the update has a filter: by log, sorted, the position after which
   *     it applies, also if the call was retried. Lists a prefix group's first 10,000 logs
   */
  public record Result(
      GroupSettings previous, GroupSettings current, Map<String, Long> filterAppliesAfter) {
    public Result {
      filterAppliesAfter = Collections.unmodifiableMap(new TreeMap<>(filterAppliesAfter));
    }
  }

  /** Returns an update that changes nothing. */
  public static GroupUpdate none() {
    return new GroupUpdate(
        Optional.empty(),
        OptionalInt.empty(),
        Optional.empty(),
        Optional.empty(),
        OptionalInt.empty(),
        Optional.empty(),
        Optional.empty());
  }

  /** Returns a copy that also sets the ack timeout. */
  public GroupUpdate withTimeToAnswer(Duration time) {
    return new GroupUpdate(
        Optional.of(time), attempts, backoff, maxBackoff, maxBehind, retryParked, filter);
  }

  /** Returns a copy that also sets the number of attempts. */
  public GroupUpdate withAttempts(int count) {
    return new GroupUpdate(
        timeToAnswer, OptionalInt.of(count), backoff, maxBackoff, maxBehind, retryParked, filter);
  }

  /** Returns a copy that also sets the initial backoff, which must not exceed the maximum. */
  public GroupUpdate withBackoff(Duration delay) {
    return new GroupUpdate(
        timeToAnswer, attempts, Optional.of(delay), maxBackoff, maxBehind, retryParked, filter);
  }

  /** Returns a copy that also sets the maximum backoff. */
  public GroupUpdate withMaxBackoff(Duration delay) {
    return new GroupUpdate(
        timeToAnswer, attempts, backoff, Optional.of(delay), maxBehind, retryParked, filter);
  }

  /** Returns a copy that also sets {@code maxBehind}. */
  public GroupUpdate withMaxBehind(int sources) {
    return new GroupUpdate(
        timeToAnswer, attempts, backoff, maxBackoff, OptionalInt.of(sources), retryParked, filter);
  }

  /**
   * Returns a copy that also sets the interval at which parked sources are retried; zero = never.
   */
  public GroupUpdate withRetryParked(Duration interval) {
    return new GroupUpdate(
        timeToAnswer, attempts, backoff, maxBackoff, maxBehind, Optional.of(interval), filter);
  }

  /**
   * Returns a copy that also replaces the filter, which requires format level 7. {@link
   * Filter#anyEvent()} removes it. The group keeps its progress and marks: the new filter applies
   * after the position that the group has saved, and unacknowledged events up to there are still
   * delivered.
   */
  public GroupUpdate withFilter(Filter only) {
    return new GroupUpdate(
        timeToAnswer, attempts, backoff, maxBackoff, maxBehind, retryParked, Optional.of(only));
  }
}
