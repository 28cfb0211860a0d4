package io.varve.cli.backup;

import com.google.protobuf.ByteString;
import io.varve.backup.Backup;
import io.varve.backup.BackupTarget;
import io.varve.backup.Backups;
import io.varve.backup.Lineage;
import io.varve.backup.Revocations;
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
import io.varve.cli.transfer.LogCopy;
import io.varve.client.EventStream;
import io.varve.client.FailedPreconditionException;
import io.varve.client.Index;
import io.varve.client.IndexStatus;
import io.varve.client.PermissionDeniedException;
import io.varve.client.ReadOptions;
import io.varve.client.UnimplementedException;
import io.varve.client.VarveClient;
import io.varve.client.internal.IndexMessages;
import io.varve.client.internal.transport.Convert;
import io.varve.client.json.Json;
import io.varve.node.groups.GroupImages;
import io.varve.node.records.CommandFactory;
import io.varve.node.records.RestoreRecords;
import io.varve.node.removal.ErasureRecord;
import io.varve.node.removal.ErasureReplay;
import io.varve.node.removal.OfflineCommands;
import io.varve.node.restore.MoveReplay;
import io.varve.node.restore.Restoration;
import io.varve.node.restore.RestoredTimers;
import io.varve.proto.features.Capability;
import io.varve.proto.v1.Group;
import io.varve.proto.v1.NewEvent;
import io.varve.sources.LogNames;
import io.varve.sources.SystemSource;
import io.varve.statemachine.CatalogEntry;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.StoreException;
import io.varve.statemachine.StoreOptions;
import io.varve.statemachine.core.StoreCore;
import io.varve.statemachine.store.restore.RestoreCut;
import io.varve.statemachine.store.restore.RestoreException;
import io.varve.statemachine.store.restore.RestoredStore;
import io.varve.statemachine.store.restore.RestoredStore.RestoreResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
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
      Backup backup = chosen.findSole(backups, output);
      RestorePointOptions.requireTime(backup, until.point());
      Optional<ExactCopy> copy =
          exact ? Optional.of(new ExactCopy(client, as, force)) : Optional.empty();
      if (pauseTimers) {
        copy.orElseThrow().requireLevel(Capability.PAUSED_TIMERS);
      }
      prefixGroups = announceGroups(client, output);
      try (ScratchDirectory scratch = ScratchDirectory.fetch(backups, backup, work, output)) {
        RestoredStore.endMoves(scratch.store());
        if (copy.isPresent()) {
          restoreRows(scratch.store(), copy.get(), backup, target, client, output);
        } else {
          try (StoreCore store = open(scratch.store())) {
            restoreEvents(store, backup, target, client, output);
          }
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

  private static StoreCore open(Path store) {
    return StoreCore.open(store, StoreOptions.defaults());
  }

  private void restoreRows(
      Path directory,
      ExactCopy copy,
      Backup backup,
      BackupTarget target,
      VarveClient client,
      Output output)
      throws IOException {
    UUID lineage;
    try (StoreCore store = open(directory)) {
      lineage = RestoreRecords.lineage(reader(store, backup));
      long newest = reader(store, backup).recordedMicros();
      if (until.point().recordedMicros() != Long.MAX_VALUE) {
        RestorePointOptions.requireClock(
            backup,
            RestoreReport.instant(newest),
            "the newest event of " + from,
            "Use --until-position");
      }
    }
    RestoreResult cut =
        RestoredStore.beginLog(directory, from, as, until.point(), CommandFactory.seed());
    List<ErasureReplay.ToRepeat> toRepeat;
    try (StoreCore store = open(directory)) {
      ErasureReplay replay = new ErasureReplay(store);
      Restoration.noteInLog(store, from, cut, lineage, replay);
      if (pauseTimers) {
        new OfflineCommands(store).pauseTimers(from);
      }
      toRepeat = replayErasures(store, replay, backup, target, client);
      if (replay.sharesToReview().contains(from)) {
        output.remark(RestoreReport.reviewShares(List.of(as)));
      }
    }
    // Closing has written the index tails.
    try (StoreCore store = open(directory)) {
      List<String> groups =
          warnOfGroups(GroupImages.prefixGroups(store.reader(), store.logs(), from), output);
      List<String> continuing = GroupImages.names(store.reader(), store.logs(), from, prefixGroups);
      warnOfReactions(continuing, output);
      RestoredTimers timers = RestoredTimers.of(reader(store, backup), cut.cut() > 0);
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
      RestoreReport.printExact(
          backup, from, as, cut, copy.send(store, from, output), toRepeat, groups, timers, output);
    }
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

  private void restoreEvents(
      StoreCore store, Backup backup, BackupTarget target, VarveClient client, Output output)
      throws IOException {
    LogReader log = reader(store, backup);
    RestoreCut cut = store.restored(from).cut();
    long position = cut.position(until.point());
    boolean maySplit = cut.maySplitAppend(position);
    List<ErasureReplay.ToRepeat> toRepeat =
        replayErasures(store, new ErasureReplay(store), backup, target, client);
    List<String> groups = warnOfGroups(List.of(), output);
    if (log.timerState().isPresent()) {
      output.remark("Warning: this copy leaves timers out. --exact keeps them.");
    }
    if (log.sharesFrom().isPresent()) {
      output.remark("Warning: this copy leaves shares out. --exact keeps them.");
    }
    if (dryRun) {
      RestoreReport.printDryRun(as, List.of(), groups, RestoredTimers.NONE, output);
      return;
    }
    client.logs().create(as);
    new LogCopy(log, cut, position)
        .into(
            client.log(as),
            output,
            out -> {
              RestoreReport.writeDoubts(out, backup, from, position, maySplit);
              RestoreReport.writeToRepeat(out, toRepeat);
              Json.writeTexts(out, "groupsFromStart", groups);
            },
            RestoreReport.doubts(backup, from, position, maySplit)
                + RestoreReport.toRepeat(toRepeat));
    log.indexes().all().stream()
        .filter(index -> !index.isDropped())
        .forEach(index -> recreate(IndexMessages.index(index.definition()), client, output));
  }

  /** The copied events stay usable if the token or the cluster does not allow indexes. */
  private void recreate(Index index, VarveClient client, Output output) {
    try {
      if (client.log(as).indexes().create(index).state() != IndexStatus.State.READY) {
        output.remark(
            "The index " + index.name() + " is building: see 'varve index list --log " + as + "'.");
      }
    } catch (PermissionDeniedException | FailedPreconditionException | UnimplementedException e) {
      output.remark(
          "Warning: could not create the index "
              + index.name()
              + " ("
              + IndexText.fields(index)
              + ") in the copy: "
              + e.getMessage());
    }
  }

  /**
   * Replays later erasures and withdrawals recorded in the target, and in the cluster if it shares
   * the backup's history.
   *
   * @return the erasures that the operator must repeat in the new log
   */
  private List<ErasureReplay.ToRepeat> replayErasures(
      StoreCore store, ErasureReplay replay, Backup backup, BackupTarget target, VarveClient client)
      throws IOException {
    UUID backedUp = backup.logIdentity();
    Optional<UUID> ownLineage = Optional.of(RestoreRecords.lineage(reader(store, backup)));
    long head = store.reader().head();
    MoveReplay moves = new MoveReplay(store);
    Consumer<NewEvent> repeat =
        record -> {
          moves.add(record);
          if (ErasureRecord.parse(record.getType(), record.getData())
              .map(one -> one.log().equals(from) || one.lineage().equals(ownLineage))
              .orElse(true)) {
            replay.repeat(
                record, log -> spare || record.getTagsList().contains(ErasureRecord.SPARED));
          }
        };
    new Revocations(target)
        .lackedBy(backup)
        .read(head, record -> repeat.accept(Restoration.repeated(record)));
    Lineage lineage = Lineage.read(target);
    UUID running = client.head().logIdentity();
    if (identities(client).stream().anyMatch(identity -> lineage.related(identity, backedUp))) {
      for (SystemSource source :
          List.of(SystemSource.ERASURES, SystemSource.MOVES, SystemSource.WITHDRAWALS)) {
        try (EventStream later =
            client.read(
                ReadOptions.builder()
                    .source(source.source())
                    .fromPosition(running.equals(backedUp) ? head + 1 : 1)
                    .build())) {
          later.forEach(event -> repeat.accept(Convert.event(event.toNewEvent())));
        }
      }
    }
    if (moves.movedTo(from).isPresent() && !force) {
      throw CommandException.invalid(
          "the log "
              + from
              + " has moved to the cluster "
              + moves.movedTo(from).get()
              + ", whose erasures cannot be repeated. Use that cluster's backups, or --force",
          "--from");
    }
    if (!replay.dropped().isEmpty()) {
      throw CommandException.invalid(
          "the log " + from + " was dropped after that backup; --spare restores it anyway",
          "--from");
    }
    replay.finish();
    return replay.toRepeat().stream()
        .filter(one -> one.log().equals(from))
        .map(one -> new ErasureReplay.ToRepeat(as, one.reason()))
        .toList();
  }

  private LogReader reader(StoreCore store, Backup backup) {
    if (LogNames.isDefault(from)) {
      return store.reader();
    }
    return store
        .logs()
        .reader(
            store
                .logs()
                .find(from)
                .filter(CatalogEntry::isOpen)
                .orElseThrow(
                    () ->
                        CommandException.invalid(
                            "backup "
                                + backup.name()
                                + " has no log named "
                                + from
                                + "; --backup names an earlier one",
                            "--from")));
  }

  /** The identity of the cluster's default log, and those that it was restored from. */
  private static List<UUID> identities(VarveClient client) {
    List<UUID> identities = new ArrayList<>(List.of(client.head().logIdentity()));
    try (EventStream restores =
        client.read(ReadOptions.builder().source(SystemSource.RESTORES.source()).build())) {
      restores.forEach(
          event ->
              RestoreRecords.restored(event.type(), ByteString.copyFrom(event.data().toByteArray()))
                  .ifPresent(restore -> identities.add(restore.logIdentity())));
    }
    return identities;
  }
}
