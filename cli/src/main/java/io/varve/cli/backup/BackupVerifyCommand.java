package io.varve.cli.backup;

import io.varve.backup.Backup;
import io.varve.backup.BackupTarget;
import io.varve.backup.Backups;
import io.varve.backup.BrokenBackupException;
import io.varve.backup.DamageScan;
import io.varve.cli.command.AuditProgress;
import io.varve.cli.command.CommandException;
import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.sources.LogNames;
import io.varve.statemachine.StoreException;
import io.varve.statemachine.audit.StoreAudit;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code varve backup verify}: checks a backup's integrity. */
@Command(
    name = "verify",
    sortOptions = false,
    description = {
      "Check that a backup can be restored: fetch it, open the store, and check every"
          + " event against the chain hash and every index against the events.",
      "Needs temporary disk space for the whole backup."
    },
    footer = {
      "",
      "Prints the problems and exits with 1 if there are any.",
      "",
      "Examples:",
      "  varve backup verify /mnt/backups/varve",
      "  varve backup verify /mnt/backups/varve --backup 20261222T030000.000Z-4711 --scratch"
          + " /mnt/big"
    })
public final class BackupVerifyCommand implements Callable<Integer> {

  @Mixin private final BackupTargetOptions at = new BackupTargetOptions();

  @Mixin private final ChosenBackup chosen = new ChosenBackup();

  @Option(
      names = "--scratch",
      paramLabel = "DIR",
      description = "Directory for the temporary copy. Default: the system's temporary directory.")
  private Path scratch = Path.of(System.getProperty("java.io.tmpdir"));

  private final GlobalOptions globals;
  private final Console console;

  public BackupVerifyCommand(GlobalOptions globals, Console console) {
    this.globals = globals;
    this.console = console;
  }

  @Override
  public Integer call() {
    Output output = new Output(console, globals.json());
    try (BackupTarget target = at.open(console)) {
      Backups backups = new Backups(target);
      List<String> problems = new ArrayList<>();
      Backup backup =
          chosen.find(
              backups,
              broken -> {
                problems.add(broken.getMessage());
                output.remark("varve: " + broken.getMessage());
              },
              histories -> output.remark("varve: " + histories + ". Checking the last one"),
              output);
      problems.addAll(DamageScan.ofMetadata(target, backup));
      StoreAudit.Report audited = audit(backups, backup, problems, output);
      long count = problems.size() + audited.problemCount();
      problems.addAll(audited.problems());
      report(backup, audited, problems, count, output);
      output.flush();
      return (count == 0 ? ExitCode.DONE : ExitCode.REFUSED).code();
    } catch (IOException e) {
      throw at.failed(e);
    }
  }

  /** Fails with all problems, including the earlier ones, if the store cannot be audited. */
  private StoreAudit.Report audit(
      Backups backups, Backup backup, List<String> earlier, Output output) throws IOException {
    Set<String> problems = new LinkedHashSet<>(earlier);
    try (ScratchDirectory copy = ScratchDirectory.fetch(backups, backup, scratch, output)) {
      return AuditProgress.run(copy.store(), LogNames.DEFAULT, Long.MAX_VALUE, output);
    } catch (BrokenBackupException e) {
      problems.add(e.getMessage());
      problems.addAll(DamageScan.ofChunks(backups, backup));
    } catch (StoreException e) {
      problems.add("backup " + backup.name() + " is broken: " + e.getMessage());
    }
    throw CommandException.refused(String.join("\n", problems));
  }

  private static void report(
      Backup backup, StoreAudit.Report audited, List<String> problems, long count, Output output) {
    output.result(
        out -> {
          out.writeStringProperty("outcome", count == 0 ? "sound" : "damaged");
          BackupText.write(backup, out);
          out.writeNumberProperty("problemCount", count);
          out.writeArrayPropertyStart("problems");
          for (String problem : problems) {
            out.writeString(problem);
          }
          out.writeEndArray();
        },
        count == 0
            ? "sound: backup "
                + backup.name()
                + " has "
                + backup.head()
                + " events, and its chain hash is "
                + backup.chainHash()
                + AuditProgress.otherLogs(audited, LogNames.DEFAULT)
            : count
                + (count == 1 ? " problem:\n  " : " problems:\n  ")
                + String.join("\n  ", problems));
  }
}
