package io.varve.cli.backup;

import io.varve.backup.Backup;
import io.varve.backup.BackupTarget;
import io.varve.backup.Backups;
import io.varve.backup.LiveRevocations;
import io.varve.cli.command.ClientCommand;
import io.varve.cli.command.CommandException;
import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.cli.command.UsageException;
import io.varve.cli.indexes.IndexText;
import io.varve.cli.moves.MoveSide;
import io.varve.cli.text.Counts;
import io.varve.cli.transfer.ImportResult;
import io.varve.cli.transfer.LogCopy;
import io.varve.client.FailedPreconditionException;
import io.varve.client.Index;
import io.varve.client.IndexStatus;
import io.varve.client.PermissionDeniedException;
import io.varve.client.VarveClient;
import io.varve.client.internal.IndexMessages;
import io.varve.node.groups.GroupImages;
import io.varve.node.restore.LogRestoration;
import io.varve.node.restore.RestoredTimers;
import io.varve.proto.features.Capability;
import io.varve.proto.v1.Group;
import io.varve.sources.LogNames;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.StoreException;
import io.varve.statemachine.core.StoreCore;
import io.varve.statemachine.store.restore.RestoreException;
import io.varve.statemachine.store.restore.RestorePoint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code varve log restore}: one log of a backup becomes a new log of a running cluster. */
@Command(
    name = "restore",
    sortOptions = false,
    description = {
      "Copy one log out of a backup into a new log of the running cluster.",
      "Fetches the whole backup to this machine. If interrupted, run it again."
    },
    footer = {
      "",
      "Examples:",
      "  varve log restore /mnt/backups/varve --from tenant-acme --as copy-acme --exact --pause-timers"
    })
public final class LogRestoreCommand extends ClientCommand {
  @Mixin private final BackupTargetOptions at = new BackupTargetOptions();
  @Mixin private final ChosenBackup chosen = new ChosenBackup();

  @Option(
      names = "--from",
      paramLabel = "NAME",
      description = "Name of the log in the backup. Required.")
  private String from = "";

  @Option(names = "--as", paramLabel = "NAME", description = "Name of the new log. Required.")
  private String as = "";

  @Mixin private final RestorePointOptions until = new RestorePointOptions();

  @Option(
      names = "--work-directory",
      paramLabel = "DIR",
      description =
          "Directory with space for a copy of the backup. Default: the system's temporary"
              + " directory.")
  private Path work = Path.of(System.getProperty("java.io.tmpdir"));

  @Option(
      names = "--spare",
      description = "Restore the log even if it was dropped after the backup.")
  private boolean spare;

  @Option(
      names = "--exact",
      description =
          "Keep positions, versions, devices' origins, settings and group progress. Recommended; needs format level 5.")
  private boolean exact;

  @Option(
      names = "--force",
      description =
          "Restore the log even if it has moved to another cluster, whose erasures are not repeated.")
  private boolean force;

  @Option(
      names = "--pause-timers",
      description =
          "With --exact: the copy fires no timers until 'varve timer resume'. Needs format level 7.")
  private boolean pauseTimers;

  @Option(
      names = "--dry-run",
      description =
          "Create nothing; name the groups that would consume the copy, and count its timers.")
  private boolean dryRun;

  /** The cluster's groups that match the copy's name. */
  private List<Group> prefixGroups = List.of();

  public LogRestoreCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected void check() {
    if (from.isEmpty() || as.isEmpty()) {
      throw new UsageException("name the log in the backup with --from, and the new one with --as");
    }
    if (!Files.isDirectory(work)) {
      throw new UsageException("--work-directory is not a directory: " + work);
    }
    if (LogNames.isDefault(as)) {
      throw new UsageException("--as must name a new log, not default");
    }
    if (until.point().recordedMicros() != Long.MAX_VALUE && !exact) {
      throw new UsageException("--until-time needs --exact");
    }
    if (dryRun && !LogNames.isName(as)) {
      throw new UsageException("--as must be " + LogNames.RULE);
    }
    if (pauseTimers && !exact) {
      throw new UsageException("--pause-timers needs --exact: other copies have no timers");
    }
    if (exact && (LogNames.isDefault(from) || LogNames.isSystem(from))) {
      throw new UsageException(
          "--exact cannot copy the log " + from + ", which keeps the cluster's records");
    }
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) {
    try (BackupTarget target = at.open(output.console())) {
      Backups backups = new Backups(target);
      Backup backup = chosen.findSole(backups, output).backup();
      RestorePointOptions.requireTime(backup, until.point());
      Optional<ExactCopy> copy =
          exact ? Optional.of(new ExactCopy(client, as, force)) : Optional.empty();
      if (pauseTimers) {
        copy.orElseThrow().requireLevel(Capability.PAUSED_TIMERS);
      }
      prefixGroups = announceGroups(client, output);
      try (ScratchDirectory scratch = ScratchDirectory.fetch(backups, backup, work, output);
          LogRestoration source =
              new LogRestoration(
                  scratch.store(),
                  from,
                  as,
                  lineage -> new LiveRevocations(target, backup, client, lineage),
                  spare)) {
        requireLog(source, backup);
        LogRestoration.Result result =
            exact
                ? source.prepareImage(until.point(), pauseTimers)
                : source.prepareEvents(until.point());
        requireNotMovedOrDropped(result);
        if (copy.isPresent()) {
          sendImage(source, until.point(), result, copy.get(), backup, output);
        } else {
          sendEvents(source, result, backup, client, output);
        }
      } catch (RestoreException | StoreException e) {
        throw CommandException.refused("cannot restore " + backup.name() + ": " + e.getMessage());
      }
      return ExitCode.DONE;
    } catch (IOException e) {
      throw at.failed(e);
    }
  }

  /** Names the copy's prefix groups before the download, while the operator can still interrupt. */
  private List<Group> announceGroups(VarveClient client, Output output) {
    try {
      List<Group> groups = MoveSide.of(client, as).prefixGroups();
      if (!groups.isEmpty()) {
        output.remark(
            "Warning: these groups will consume "
                + as
                + " as soon as it exists, and repeat side effects such as payments: "
                + String.join(", ", names(groups.stream()))
                + ". A name outside their prefixes avoids that.");
      }
      return groups;
    } catch (PermissionDeniedException e) {
      output.remark(
          "Warning: this token cannot list groups. Any prefix group of "
              + as
              + " gets all its events again.");
      return List.of();
    }
  }

  private static List<String> names(Stream<Group> groups) {
    return groups.map(group -> group.getName().getName()).toList();
  }

  private void requireLog(LogRestoration source, Backup backup) {
    Optional<LogReader> log = source.log();
    if (log.isEmpty()) {
      throw CommandException.invalid(
          "backup %s has no log named %s; --backup names an earlier one"
              .formatted(backup.name(), from),
          "--from");
    }
    if (until.point().recordedMicros() != Long.MAX_VALUE) {
      RestorePointOptions.requireClock(
          backup,
          RestoreReport.instant(log.get().recordedMicros()),
          "the newest event of " + from,
          "Use --until-position");
    }
  }

  private void requireNotMovedOrDropped(LogRestoration.Result result) {
    if (result.movedTo().isPresent() && !force) {
      throw CommandException.invalid(
          "the log "
              + from
              + " has moved to the cluster "
              + result.movedTo().get()
              + ", whose erasures cannot be repeated. Use that cluster's backups, or --force",
          "--from");
    }
    if (!result.replayed().dropped().isEmpty()) {
      throw CommandException.invalid(
          "the log " + from + " was dropped after that backup; --spare restores it anyway",
          "--from");
    }
  }

  private void sendImage(
      LogRestoration source,
      RestorePoint until,
      LogRestoration.Result result,
      ExactCopy copy,
      Backup backup,
      Output output) {
    if (!result.replayed().sharesToReview().isEmpty()) {
      output.remark(RestoreReport.reviewShares(result.replayed().sharesToReview()));
    }
    StoreCore store = source.store();
    List<Group> backedUp = GroupImages.prefixGroups(store.logs(), from);
    List<String> groups = warnOfGroups(backedUp, output);
    List<String> continuing = GroupImages.names(store.logs(), from, prefixGroups);
    warnOfReactions(continuing, output);
    RestoredTimers timers =
        RestoredTimers.of(source.log().orElseThrow(), result.cut().orElseThrow().cut() > 0);
    if (timers.pending() > 0 && timers.pausedLogs() == 0) {
      output.remark(
          "Warning: "
              + as
              + " gets "
              + Counts.of(timers.pending(), "pending timer")
              + ". If the original is still served, both logs will fire them, and a group of both will handle each twice. --pause-timers prevents that.");
    }
    if (dryRun) {
      RestoreReport.printDryRun(as, continuing, groups, timers, output);
      return;
    }
    List<String> leftOut =
        names(backedUp.stream()).stream()
            .filter(name -> !continuing.contains(name) && !groups.contains(name))
            .toList();
    RestoreReport.printExact(
        backup,
        from,
        as,
        until,
        result,
        copy.send(store, from, output),
        continuing,
        groups,
        leftOut,
        timers,
        output);
  }

  /** Marks in other logs name the original, and so do not cover the copy. */
  private void warnOfReactions(List<String> groups, Output output) {
    if (!groups.isEmpty() && !as.equals(from)) {
      output.remark(
          "Warning: these groups continue in "
              + as
              + " from the backup's progress: "
              + String.join(", ", groups)
              + ". If they react into other logs, events that they handled after the backup, or get again after a rewind, cause a second reaction there.");
    }
  }

  /**
   * Names the prefix groups that will get the whole copy: all but those whose progress it keeps.
   */
  private List<String> warnOfGroups(List<Group> kept, Output output) {
    List<String> names =
        names(
            prefixGroups.stream()
                .filter(
                    group -> kept.stream().noneMatch(one -> GroupImages.continuesIn(one, group))));
    if (!names.isEmpty()) {
      output.remark(
          "Warning: these groups get every event of "
              + as
              + " again, and react again: "
              + String.join(", ", names)
              + (exact ? "." : ". --exact keeps their progress."));
    }
    return names;
  }

  private void sendEvents(
      LogRestoration source,
      LogRestoration.Result result,
      Backup backup,
      VarveClient client,
      Output output) {
    LogReader log = source.log().orElseThrow();
    List<String> groups = warnOfGroups(List.of(), output);
    String remedy = RestoreReport.keepsThem(from);
    if (log.timerState().isPresent()) {
      output.remark("Warning: this copy leaves timers out. " + remedy);
    }
    if (log.sharesFrom().isPresent()) {
      output.remark("Warning: this copy leaves shares out. " + remedy);
    }
    if (dryRun) {
      RestoreReport.printDryRun(as, List.of(), groups, RestoredTimers.NONE, output);
      return;
    }
    client.logs().create(as);
    ImportResult copied =
        new LogCopy(log, source.store().restored(from).cut(), result.position())
            .into(client.log(as), output);
    List<String> missingIndexes = new ArrayList<>();
    for (var stored : log.indexes().all()) {
      if (!stored.isDropped()) {
        Index index = IndexMessages.index(stored.definition());
        if (!recreate(index, client, output)) {
          missingIndexes.add(index.name());
        }
      }
    }
    RestoreReport.printEvents(backup, from, result, copied, groups, missingIndexes, output);
  }

  /** Returns false if the token or the cluster does not allow it. The copied events stay usable. */
  private boolean recreate(Index index, VarveClient client, Output output) {
    try {
      if (client.log(as).indexes().create(index).state() != IndexStatus.State.READY) {
        output.remark(
            "The index " + index.name() + " is building: see 'varve index list --log " + as + "'.");
      }
      return true;
    } catch (PermissionDeniedException | FailedPreconditionException e) {
      output.remark(
          "Warning: could not create the index "
              + index.name()
              + " ("
              + IndexText.fields(index)
              + ") in the copy: "
              + e.getMessage());
      return false;
    }
  }
}
