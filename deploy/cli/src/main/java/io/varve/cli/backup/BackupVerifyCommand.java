package io.varve.cli.backup;

import io.varve.backup.Backup;
import io.varve.backup.BackupTarget;
import io.varve.backup.Backups;
import io.varve.cli.command.CommandException;
import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.cli.command.Progress;
import io.varve.statemachine.StoreException;
import io.varve.statemachine.audit.StoreAudit;
import io.varve.statemachine.snapshot.FileTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code varve backup verify}: whether a backup is whole. */
@Command(
    name = "verify",
    sortOptions = false,
    description = {
      "Check a backup as a restore would use it: read all of it, open the store, and compare every"
          + " event with the chain hash and every index with the events.",
      "Needs as much room as the backup has, for as long as it runs."
    },
    footer = {
      "",
      "Ends with 1 if something is wrong, and names it.",
      "",
      "Examples:",
      "  varve backup verify /mnt/backups/varve",
      "  varve backup verify /mnt/backups/varve --backup 20261222T030000.000Z-4711 --scratch"
          + " /mnt/big"
    })
public final class BackupVerifyCommand implements Callable<Integer> {

  private static final int MIB = 1 << 20;

  @Mixin private final BackupTargetOptions at = new BackupTargetOptions();

  @Mixin private final ChosenBackup chosen = new ChosenBackup();

  @Option(
      names = "--scratch",
      paramLabel = "DIR",
      description = "Where to put its files meanwhile. Default: the system's temporary directory.")
  private @Nullable Path scratch;

  private final GlobalOptions globals;
  private final Console console;

  public BackupVerifyCommand(GlobalOptions globals, Console console) {
    this.globals = globals;
    this.console = console;
  }

  @Override
  public Integer call() {
    Output output = new Output(console, globals.json());
    try (BackupTarget target = at.open(console.environment())) {
      Backups backups = new Backups(target);
      Backup backup = chosen.find(backups, output);
      StoreAudit.Report report = audit(backups, backup, output);
      report(backup, report, output);
      output.flush();
      return (report.clean() ? ExitCode.DONE : ExitCode.REFUSED).code();
    } catch (IOException e) {
      throw at.failed(e);
    }
  }

  private StoreAudit.Report audit(Backups backups, Backup backup, Output output)
      throws IOException {
    Path directory =
        scratch == null
            ? Files.createTempDirectory("varve-verify-")
            : Files.createTempDirectory(scratch, "varve-verify-");
    try {
      Progress progress = new Progress(output, "MiB");
      AtomicLong done = new AtomicLong();
      try {
        backups.materialise(
            backup,
            directory,
            more -> {
              long now = done.addAndGet(more);
              progress.show(now / MIB, (double) now / backup.bytes());
            });
      } finally {
        progress.clear();
      }
      return StoreAudit.run(directory);
    } catch (StoreException e) {
      throw CommandException.refused("backup " + backup.name() + " is broken: " + e.getMessage());
    } finally {
      FileTrees.delete(directory);
    }
  }

  private static void report(Backup backup, StoreAudit.Report report, Output output) {
    output.result(
        out -> {
          out.writeStringField("outcome", report.clean() ? "sound" : "damaged");
          BackupText.write(backup, out);
          out.writeNumberField("problemCount", report.problemCount());
          out.writeArrayFieldStart("problems");
          for (String problem : report.problems()) {
            out.writeString(problem);
          }
          out.writeEndArray();
        },
        report.clean()
            ? "sound: backup "
                + backup.name()
                + " has "
                + backup.head()
                + " events, and its chain hash is "
                + backup.chainHash()
            : report.problemCount() + " problems:\n  " + String.join("\n  ", report.problems()));
  }
}
