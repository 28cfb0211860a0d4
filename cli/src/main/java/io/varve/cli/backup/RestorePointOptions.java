package io.varve.cli.backup;

import io.varve.backup.Backup;
import io.varve.cli.command.CommandException;
import io.varve.cli.command.UsageException;
import io.varve.client.internal.json.Json;
import io.varve.sources.LogNames;
import io.varve.statemachine.CatalogEntry;
import io.varve.statemachine.store.StoreContents;
import io.varve.statemachine.store.restore.RestorePoint;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The flags that choose where a restore ends, and their checks against a backup. */
final class RestorePointOptions {
  /** A larger difference means a wrong clock, not ordinary skew. */
  private static final Duration CLOCKS_DIFFER = Duration.ofMinutes(2);

  @Option(
      names = "--until-position",
      paramLabel = "P",
      description = "Omit events after this position.")
  private @Nullable Long position;

  @Option(
      names = "--until-time",
      paramLabel = "TIME",
      description = "Omit events recorded after this time, such as 2026-12-22T03:00:00Z.")
  private @Nullable String time;

  RestorePoint point() {
    if (position != null && time != null) {
      throw new UsageException("--until-position and --until-time exclude each other");
    }
    if (position != null) {
      if (position < 1) {
        throw new UsageException("--until-position must be 1 or more: " + position);
      }
      return RestorePoint.at(position);
    }
    if (time == null) {
      return RestorePoint.NEWEST;
    }
    try {
      return RestorePoint.recordedBy(micros(Instant.parse(time)));
    } catch (DateTimeParseException | ArithmeticException e) {
      throw new UsageException("--until-time must be a time such as 2026-12-22T03:00:00Z: " + time);
    }
  }

  /** Rejects a restore time after the backup, which lacks the events up to that time. */
  static void requireTime(Backup backup, RestorePoint until) {
    if (until.recordedMicros() == Long.MAX_VALUE) {
      return;
    }
    Instant taken = backup.takenAtTheEarliest();
    backup
        .recorded()
        .ifPresent(
            newest -> requireClock(backup, newest, "its newest event", "Use --until-position"));
    if (until.recordedMicros() > micros(taken)) {
      throw CommandException.invalid(
          "backup " + backup.name() + " was taken before that, at " + Json.time(taken),
          "--until-time");
    }
  }

  static void requireClocksOfOtherLogs(Backup backup, Path store) {
    try (StoreContents contents = StoreContents.open(store, row -> {})) {
      for (CatalogEntry log : contents.otherLogs()) {
        try (StoreContents other = contents.of(log)) {
          if (!LogNames.isSystem(log.name())) {
            requireClock(
                backup,
                RestoreReport.instant(other.state().recordedMicros()),
                "the newest event of " + log.name(),
                "Restore a whole backup");
          }
        }
      }
    }
  }

  static void requireClock(Backup backup, Instant newest, String event, String advice) {
    Instant taken = backup.takenAtTheEarliest();
    if (newest.isAfter(taken.plus(CLOCKS_DIFFER))) {
      throw CommandException.invalid(
          ("backup %s was taken at %s, and %s is recorded at %s: a clock was wrong,"
                  + " so recorded times are unreliable. %s")
              .formatted(backup.name(), Json.time(taken), event, Json.time(newest), advice),
          "--until-time");
    }
  }

  private static long micros(Instant time) {
    return ChronoUnit.MICROS.between(Instant.EPOCH, time);
  }
}
