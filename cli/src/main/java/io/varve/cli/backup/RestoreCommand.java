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
import io.varve.cli.servers.NodeConfigOptions;
import io.varve.node.config.ClusterConfig;
import io.varve.node.restore.Restoration;
import io.varve.statemachine.StoreException;
import io.varve.statemachine.store.restore.RestoreException;
import io.varve.statemachine.store.restore.RestorePoint;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.Callable;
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

  @Mixin private final BackupTargetOptions at = new BackupTargetOptions();

  @Mixin private final ChosenBackup chosen = new ChosenBackup();

  @Mixin private final NodeConfigOptions node = new NodeConfigOptions();

  @Mixin private final RestorePointOptions point = new RestorePointOptions();

  @Option(
      names = "--spare",
      paramLabel = "LOG",
      description = "Keep this log even if it was dropped after the backup. May be repeated.")
  private Set<String> spared = new HashSet<>();

  @Option(
      names = "--pause-timers",
      description = "Fire no timers until 'varve timer resume'. Activates format level 7.")
  private boolean pauseTimers;

  private final GlobalOptions globals;
  private final Console console;

  public RestoreCommand(GlobalOptions globals, Console console) {
    this.globals = globals;
    this.console = console;
  }

  @Override
  public Integer call() {
    Output output = new Output(console, globals.json());
    RestorePoint until = point.point();
    ClusterConfig config = node.load(console.environment()).cluster();
    try (BackupTarget target = at.open(console)) {
      Backups backups = new Backups(target);
      ChosenBackup.ToRestore found = chosen.findSole(backups, output);
      Backup backup = found.backup();
      RestorePointOptions.requireTime(backup, until);
      ProgressBar progress = new ProgressBar(output, "MiB").alsoInLogs();
      var revocations = new Revocations(target).lackedBy(backup);
      Restoration.Result result = restore(backups, backup, config, until, revocations, progress);
      RestoreReport.print(
          backup,
          until,
          result,
          RestoreGaps.of(backup, found.catalog(), result),
          config,
          progress.seconds(),
          output);
      output.flush();
      return ExitCode.DONE.code();
    } catch (IOException e) {
      throw at.failed(e);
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
            if (until.recordedMicros() != Long.MAX_VALUE) {
              RestorePointOptions.requireClocksOfOtherLogs(backup, directory);
            }
          },
          until,
          revocations,
          spared,
          pauseTimers);
    } catch (UncheckedIOException e) {
      throw new IOException(
          e.getCause().getMessage() + ". Run the same command again to resume", e);
    } catch (RestoreException | StoreException e) {
      throw CommandException.refused("cannot restore " + backup.name() + ": " + e.getMessage());
    } finally {
      progress.clear();
    }
  }
}
