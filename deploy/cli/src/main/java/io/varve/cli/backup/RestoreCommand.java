package io.varve.cli.backup;

import io.varve.backup.Backup;
import io.varve.backup.BackupTarget;
import io.varve.backup.Backups;
import io.varve.backup.BrokenBackupException;
import io.varve.backup.Revocations;
import io.varve.cli.command.CommandException;
import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.cli.command.ProgressBar;
import io.varve.cli.command.UsageException;
import io.varve.cli.servers.NodeConfigOptions;
import io.varve.client.json.Json;
import io.varve.node.config.ClusterConfig;
import io.varve.node.restore.Restoration;
import io.varve.sources.LogNames;
import io.varve.statemachine.CatalogEntry;
import io.varve.statemachine.StoreException;
import io.varve.statemachine.store.StoreContents;
import io.varve.statemachine.store.restore.RestoreException;
import io.varve.statemachine.store.restore.RestorePoint;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code varve restore}: bootstraps a new cluster from a backup. */
@Command(
    name = "restore",
    sortOptions = false,
    description = {
      "Bootstrap a new cluster from a backup, on this machine's stopped node.",
      "The node's data directory must be empty. Afterwards start this node, then the"
          + " other members with empty data directories: they copy the log from it. Appends"
          + " are refused until a majority of the members has the log."
    },
    footer = {
      "",
      "Examples:",
      "  varve restore /mnt/backups/varve --config /etc/varve/node.yaml",
      "  varve restore /mnt/backups/varve --config node.yaml --until-time 2026-12-22T03:00:00Z"
    })
public final class RestoreCommand implements Callable<Integer> {

  /** A larger difference means a wrong clock, not ordinary skew. */
  private static final Duration CLOCKS_DIFFER = Duration.ofMinutes(2);

  @Mixin private final BackupTargetOptions at = new BackupTargetOptions();

  @Mixin private final ChosenBackup chosen = new ChosenBackup();

  @Mixin private final NodeConfigOptions node = new NodeConfigOptions();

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

  @Option(
      names = "--spare",
      paramLabel = "LOG",
      description = "Keep this log even if it was dropped after the backup. May be repeated.")
  private Set<String> spared = new HashSet<>();

  private final GlobalOptions globals;
  private final Console console;

  public RestoreCommand(GlobalOptions globals, Console console) {
    this.globals = globals;
    this.console = console;
  }

  @Override
  public Integer call() {
    Output output = new Output(console, globals.json());
    RestorePoint until = until();
    ClusterConfig config = node.load(console.environment()).cluster();
    try (BackupTarget target = at.open(console)) {
      Backups backups = new Backups(target);
      Backup backup = chosen.findSole(backups, output);
      requireTime(backup, until);
      ProgressBar progress = new ProgressBar(output, "MiB").alsoInLogs();
      var revocations = new Revocations(target).lackedBy(backup.logIdentity());
      Restoration.Result result = restore(backups, backup, config, until, revocations, progress);
      RestoreReport.print(backup, result, config, progress.seconds(), output);
      output.flush();
      return ExitCode.DONE.code();
    } catch (IOException e) {
      throw at.failed(e);
    }
  }

  private RestorePoint until() {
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
      throw new UsageException("--until-time is no time such as 2026-12-22T03:00:00Z: " + time);
    }
  }

  /** Rejects a restore time after the backup, which lacks the events up to that time. */
  private static void requireTime(Backup backup, RestorePoint until) {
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

  private static void requireClocksOfOtherLogs(Backup backup, Path store) {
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

  private static void requireClock(Backup backup, Instant newest, String event, String advice) {
    Instant taken = backup.takenAtTheEarliest();
    if (newest.isAfter(taken.plus(CLOCKS_DIFFER))) {
      throw CommandException.invalid(
          "backup %s was taken at %s, and %s is recorded at %s: a clock was wrong, so recorded times do not say what was written when. %s"
              .formatted(backup.name(), Json.time(taken), event, Json.time(newest), advice),
          "--until-time");
    }
  }

  private Restoration.Result restore(
      Backups backups,
      Backup backup,
      ClusterConfig config,
      RestorePoint until,
      Restoration.LaterRecords revocations,
      ProgressBar progress)
      throws IOException {
    try {
      return Restoration.run(
          config,
          directory -> {
            ScratchDirectory.requireSpace(backup, directory);
            try {
              backups.resume(backup, directory, progress.ofBytes(backup.bytes()));
            } catch (BrokenBackupException e) {
              // A retry would fail too, so keep nothing to resume from.
              throw CommandException.refused(String.valueOf(e.getMessage()));
            }
            if (time != null) {
              requireClocksOfOtherLogs(backup, directory);
            }
          },
          until,
          revocations,
          spared);
    } catch (UncheckedIOException e) {
      throw new IOException(
          e.getCause().getMessage() + ". Run the same command again: it goes on where it stopped",
          e);
    } catch (RestoreException | StoreException e) {
      throw CommandException.refused("cannot restore " + backup.name() + ": " + e.getMessage());
    } finally {
      progress.clear();
    }
  }

  private static long micros(Instant time) {
    return ChronoUnit.MICROS.between(Instant.EPOCH, time);
  }
}
