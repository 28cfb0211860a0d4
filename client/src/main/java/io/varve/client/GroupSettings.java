package io.varve.client;

import java.time.Duration;
import java.util.Objects;
import java.util.Optional;

/**
 * What a consumer group delivers, and how. Begin with {@link #defaults()}. The node checks the
 * ranges.
 *
 * @param filter which events; empty = all. Notices of erasures always match, and Varve's own
 *     sources only if the filter names them
 * @param timeToAnswer how long a delivery stays open; 100 ms to a day
 * @param attempts after so many failures of one event its source is parked; 1 to 1,000,000
 * @param backoff the pause after an event's first failure, which doubles with each further one; up
 *     to a day
 * @param maxBackoff the longest such pause; from {@code backoff} to a day
 * @param maxBehind how many sources of one log may be delivered, pausing or parked at a time; 1 to
 *     4,096
 */
public record GroupSettings(
    Optional<Filter> filter,
    Duration timeToAnswer,
    int attempts,
    Duration backoff,
    Duration maxBackoff,
    int maxBehind) {
  public GroupSettings {
    Objects.requireNonNull(filter, "filter");
    Objects.requireNonNull(timeToAnswer, "timeToAnswer");
    Objects.requireNonNull(backoff, "backoff");
    Objects.requireNonNull(maxBackoff, "maxBackoff");
    if (attempts < 1 || maxBehind < 1) {
      throw new IllegalArgumentException(
          "attempts and maxBehind are at least 1, not " + attempts + " and " + maxBehind);
    }
  }

  /**
   * All events, 30 s to answer, 10 attempts with pauses from 1 s to a minute, 4,096 sources behind.
   */
  public static GroupSettings defaults() {
    return new GroupSettings(
        Optional.empty(),
        Duration.ofSeconds(30),
        10,
        Duration.ofSeconds(1),
        Duration.ofMinutes(1),
        4_096);
  }

  /** The same for the events that match. */
  public GroupSettings withFilter(Filter only) {
    return new GroupSettings(
        Optional.of(only), timeToAnswer, attempts, backoff, maxBackoff, maxBehind);
  }

  /** The same with another time to answer. */
  public GroupSettings withTimeToAnswer(Duration time) {
    return new GroupSettings(filter, time, attempts, backoff, maxBackoff, maxBehind);
  }

  /** The same with another number of attempts. */
  public GroupSettings withAttempts(int count) {
    return new GroupSettings(filter, timeToAnswer, count, backoff, maxBackoff, maxBehind);
  }

  /** The same with other pauses. */
  public GroupSettings withBackoff(Duration first, Duration longest) {
    return new GroupSettings(filter, timeToAnswer, attempts, first, longest, maxBehind);
  }

  /** The same with another bound. */
  public GroupSettings withMaxBehind(int sources) {
    return new GroupSettings(filter, timeToAnswer, attempts, backoff, maxBackoff, sources);
  }
}
