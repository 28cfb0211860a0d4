package io.varve.cli.backup;

import io.varve.backup.Backup;
import io.varve.backup.BackupTarget;
import io.varve.backup.Backups;
import io.varve.backup.Revocations;
import io.varve.cli.command.ClientCommand;
import io.varve.cli.command.CommandException;
import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.cli.command.Progress;
import io.varve.cli.command.UsageException;
import io.varve.cli.transfer.LogCopy;
import io.varve.client.EventStream;
import io.varve.client.ReadOptions;
import io.varve.client.VarveClient;
import io.varve.client.internal.transport.Convert;
import io.varve.node.disk.NodeIdentity;
import io.varve.node.removal.Repetition;
import io.varve.node.restore.Restoration;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.RecordedEvent;
import io.varve.sources.LogNames;
import io.varve.sources.OwnSource;
import io.varve.statemachine.EventCursor;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.StoreOptions;
import io.varve.statemachine.core.StoreCore;
import io.varve.statemachine.snapshot.FileTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code varve log restore}: one log of a backup becomes a new log of a running cluster. */
@Command(
    name = "restore",
    sortOptions = false,
    description = {
      "Copy one log out of a backup into a new log of the running cluster.",
      "The whole backup is fetched to this machine for that. After a cut, the same command goes on."
    },
    footer = {
      "",
      "Examples:",
      "  varve log restore /mnt/backups/varve --from tenant-acme --as tenant-acme-2"
    })
public final class LogRestoreCommand extends ClientCommand {
  @Mixin private final BackupTargetOptions at = new BackupTargetOptions();
  @Mixin private final ChosenBackup chosen = new ChosenBackup();

  @Option(names = "--from", paramLabel = "NAME", description = "The log in the backup.")
  private String from = "";

  @Option(names = "--as", paramLabel = "NAME", description = "The new log.")
  private String as = "";

  @Option(
      names = "--until-position",
      paramLabel = "P",
      description = "Leave out what has a higher position.")
  private long until = Long.MAX_VALUE;

  @Option(
      names = "--work-directory",
      paramLabel = "DIR",
      description =
          "Where there is room for the backup. Default: the system's temporary directory.")
  private Path work = Path.of(System.getProperty("java.io.tmpdir"));

  @Option(
      names = "--spare",
      description = "Restore the log, though it was dropped after the backup.")
  private boolean spare;

  public LogRestoreCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected void check() {
    if (from.isEmpty() || as.isEmpty()) {
      throw new UsageException("name the log in the backup with --from, and the new one with --as");
    }
    if (LogNames.isDefault(as)) {
      throw new UsageException("--as must name a new log, not default");
    }
    if (until < 1) {
      throw new UsageException("--until-position must be 1 or more: " + until);
    }
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) {
    try (BackupTarget target = at.open(output.console())) {
      Backups backups = new Backups(target);
      Backup backup = chosen.findSole(backups, output);
      Path directory = Files.createTempDirectory(work, "varve-restore-");
      try {
        Progress progress = new Progress(output, "MiB");
        backups.materialise(backup, directory, progress.ofBytes(backup.bytes()));
        progress.clear();
        try (StoreCore store = StoreCore.open(directory, StoreOptions.defaults())) {
          LogReader unused = reader(store, backup);
          letGoAgain(
              store,
              new Revocations(target).lackedBy(backup.logIdentity()).apply(store.reader().head()),
              client);
          copy(reader(store, backup), client, output);
        }
      } finally {
        FileTrees.delete(directory);
      }
      return ExitCode.DONE;
    } catch (IOException e) {
      throw at.failed(e);
    }
  }

  /**
   * Repeats the later erasures that the target knows of, and those of the cluster if it is the
   * backup's.
   */
  private void letGoAgain(StoreCore store, List<RecordedEvent> beside, VarveClient client) {
    String erasures = OwnSource.ERASURES.source();
    List<NewEvent> records = new ArrayList<>();
    beside.stream()
        .filter(event -> event.getSource().equals(erasures))
        .map(Restoration::repeated)
        .forEach(records::add);
    if (client.head().logIdentity().equals(NodeIdentity.uuid(store.reader().logIdentity()))) {
      try (EventStream later =
          client.read(
              ReadOptions.builder()
                  .source(erasures)
                  .fromPosition(store.reader().head() + 1)
                  .build())) {
        later.forEach(event -> records.add(Convert.event(event.toNewEvent())));
      }
    }
    Repetition repetition = new Repetition(store);
    records.forEach(record -> repetition.repeat(record, log -> spare || !log.equals(from)));
    if (!repetition.dropped().isEmpty()) {
      throw CommandException.invalid(
          "the log " + from + " was dropped after that backup; --spare restores it all the same",
          "--from");
    }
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
                .filter(log -> !log.dropped())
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

  private void copy(LogReader old, VarveClient client, Output output) {
    client.logs().create(as);
    try (EventCursor cursor = old.log(1, LogReader.Direction.FORWARD)) {
      LogCopy.run(
          () ->
              cursor
                  .next()
                  .filter(event -> event.position() <= until)
                  .map(event -> Convert.event(event.toMessage())),
          Math.min(until, old.head()),
          "restore-" + HexFormat.of().formatHex(old.logIdentity().toByteArray()),
          client.log(as),
          output);
    }
  }
}
