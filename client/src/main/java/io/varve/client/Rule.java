package io.varve.client;

import java.time.Duration;
import java.util.Objects;
import java.util.Optional;

/**
 * When events expire: as soon as one of the limits says so, but never within their first minute.
 * Without any limit they stay, which makes an exception from a rule with a shorter prefix.
 *
 * @param prefix of the sources; the longest counts. Empty = all
 * @param maxAge whole seconds, from a minute to 100 years; empty = any age
 * @param maxCount how many of each source's newest versions stay; 0 = any number
 * @param newestPerKey whether an event expires once its source has a newer one of the same key
 */
public record Rule(String prefix, Optional<Duration> maxAge, long maxCount, boolean newestPerKey) {
  public Rule {
    Objects.requireNonNull(prefix, "prefix");
    Objects.requireNonNull(maxAge, "maxAge");
    if (maxCount < 0) {
      throw new IllegalArgumentException("maxCount is never negative: " + maxCount);
    }
  }

  /** One without a limit. */
  public static Rule under(String prefix) {
    return new Rule(prefix, Optional.empty(), 0, false);
  }

  public Rule withMaxAge(Duration age) {
    return new Rule(prefix, Optional.of(age), maxCount, newestPerKey);
  }

  public Rule withMaxCount(long count) {
    return new Rule(prefix, maxAge, count, newestPerKey);
  }

  public Rule withNewestPerKey() {
    return new Rule(prefix, maxAge, maxCount, true);
  }
}
