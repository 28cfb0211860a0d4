package io.varve.cli.backup;

import com.google.common.primitives.Booleans;
import io.varve.backup.Backup;
import io.varve.backup.BackupTarget;
import io.varve.backup.Backups;
import io.varve.backup.Deletion;
import io.varve.cli.command.CommandException;
import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.cli.command.UsageException;
import io.varve.cli.text.Sizes;
import java.io.IOException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code varve backup delete}: removes backups that retention leaves alone. */
@Command(
    name = "delete",
    sortOptions = false,
    description = {
      "Delete all backups of one log, or one backup, and the files that only they need.",
      "Revocations are kept for restores of related logs. Refused if the target would"
          + " have no backup left."
    },
    footer = {
      "",
      "Example:",
      "  varve backup delete /mnt/backups/varve --log 4a4e2b6c-5b0d-4f57-9d1e-0c6c3b0a6f11"
    })
public final class BackupDeleteCommand implements Callable<Integer> {
  @Mixin private final BackupTargetOptions at = new BackupTargetOptions();

  @Option(
      names = "--log",
      paramLabel = "IDENTITY",
      description = "Log identity, as shown by 'varve backup list'.")
  private @Nullable UUID log;

  @Option(
      names = "--backup",
      paramLabel = "NAME",
      description = "Backup to delete, even if its manifest is damaged.")
  private @Nullable String name;

  @Option(
      names = "--unused",
      description =
          "Delete no backup, only the files that failed backups and interrupted deletions left.")
  private boolean unused;

  private final GlobalOptions globals;
  private final Console console;

  public BackupDeleteCommand(GlobalOptions globals, Console console) {
    this.globals = globals;
    this.console = console;
  }

  @Override
  public Integer call() {
    if (Booleans.countTrue(log != null, name != null, unused) != 1) {
      throw new UsageException("give either --log or --backup, or --unused");
    }
    Output output = new Output(console, globals.json());
    try (BackupTarget target = at.open(console)) {
      Deletion.Deleted deleted =
          Deletion.run(target, unused ? backups -> List.of() : this::choose)
              .orElseThrow(() ->
                  CommandException.refused(
                      "a backup is being written, or was interrupted in the last ten minutes; nothing was deleted"));
      output.result(
          out -> {
            out.writeStringProperty("outcome", "deleted");
            out.writeArrayPropertyStart("deleted");
            for (String one : deleted.backups()) {
              out.writeString(one);
            }
            out.writeEndArray();
            out.writeNumberProperty("freedBytes", deleted.bytes());
          },
          "deleted "
              + (unused ? "the unused files" : String.join(", ", deleted.backups()))
              + "; "
              + Sizes.text(deleted.bytes())
              + " freed");
    } catch (IOException e) {
      throw at.failed(e);
    }
    output.flush();
    return ExitCode.DONE.code();
  }

  private List<String> choose(Backups backups) throws IOException {
    List<Backup> all = backups.list(broken -> {}).all();
    List<String> chosen =
        log == null
            ? backups.names().stream().filter(one -> one.equals(name)).toList()
            : all.stream().filter(one -> one.logIdentity().equals(log)).map(Backup::name).toList();
    if (chosen.isEmpty()) {
      throw log == null
          ? CommandException.invalid("there is no backup named " + name, "--backup")
          : CommandException.invalid("there is no backup of the log " + log, "--log");
    }
    if (!all.isEmpty() && all.stream().map(Backup::name).allMatch(chosen::contains)) {
      throw CommandException.refused("no backup would be left; make another one first");
    }
    return chosen;
  }
}
