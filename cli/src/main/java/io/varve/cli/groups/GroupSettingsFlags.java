package io.varve.cli.groups;

import io.varve.cli.command.DurationFlags;
import io.varve.cli.command.UsageException;
import io.varve.client.Filter;
import io.varve.client.GroupSettings;
import io.varve.client.GroupUpdate;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The flags for a group's settings, shared by {@code create} and {@code update}. */
final class GroupSettingsFlags {
  @Option(
      names = "--attempts",
      paramLabel = "N",
      description =
          "Park (dead-letter) a source after this many failures of one event. In a new group: 10.")
  private @Nullable Integer attempts;

  @Option(
      names = "--time-to-answer",
      paramLabel = "TIME",
      description = "Acknowledgement timeout, such as 500ms or 2m. In a new group: 30s.")
  private @Nullable String timeToAnswer;

  @Option(
      names = "--backoff",
      paramLabel = "TIME",
      description = "Delay before the first retry; doubles with each failure. In a new group: 1s.")
  private @Nullable String backoff;

  @Option(
      names = "--max-backoff",
      paramLabel = "TIME",
      description =
          "Maximum delay between retries. In a new group: 1m, or --backoff if that is longer.")
  private @Nullable String maxBackoff;

  @Option(
      names = "--max-behind",
      paramLabel = "N",
      description =
          "Maximum number of sources per log that are in delivery, backing off or parked."
              + " In a new group: 4096.")
  private @Nullable Integer maxBehind;

  @Option(
      names = "--retry-parked",
      paramLabel = "TIME|off",
      description =
          "Give each parked source one more attempt at this interval, 1s to 1d. In a new group: off.")
  private @Nullable String retryParked;

  /** Parses the flags that were given. */
  GroupUpdate given() {
    return new GroupUpdate(
        duration("--time-to-answer", timeToAnswer),
        count("--attempts", attempts),
        duration("--backoff", backoff),
        duration("--max-backoff", maxBackoff),
        count("--max-behind", maxBehind),
        retryInterval(),
        Optional.empty());
  }

  /** Parses the flags, with defaults for those that were omitted. */
  GroupSettings withDefaults(Optional<Filter> filter) {
    GroupUpdate given = given();
    GroupSettings defaults = GroupSettings.defaults();
    Duration first = given.backoff().orElse(defaults.backoff());
    return new GroupSettings(
        filter,
        given.timeToAnswer().orElse(defaults.timeToAnswer()),
        given.attempts().orElse(defaults.attempts()),
        first,
        given.maxBackoff().orElse(Collections.max(List.of(first, defaults.maxBackoff()))),
        given.maxBehind().orElse(defaults.maxBehind()),
        given.retryParked().orElse(defaults.retryParked()));
  }

  private Optional<Duration> retryInterval() {
    if ("off".equals(retryParked)) {
      return Optional.of(Duration.ZERO);
    }
    Optional<Duration> interval = duration("--retry-parked", retryParked);
    // "0s" reads as "at once", but would mean never.
    if (interval.filter(Duration::isZero).isPresent()) {
      throw new UsageException("--retry-parked must be 1s to 1d, or off: " + retryParked);
    }
    return interval;
  }

  private static OptionalInt count(String flag, @Nullable Integer value) {
    if (value == null) {
      return OptionalInt.empty();
    }
    if (value < 1) {
      throw new UsageException(flag + " must be 1 or more: " + value);
    }
    return OptionalInt.of(value);
  }

  private static Optional<Duration> duration(String flag, @Nullable String text) {
    return Optional.ofNullable(text).map(given -> DurationFlags.parse(flag, given));
  }
}
