package io.varve.cli.backup;

import io.varve.backup.Backup;
import io.varve.backup.BackupCatalog;
import io.varve.backup.BackupTarget;
import io.varve.backup.Backups;
import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.cli.text.Sizes;
import io.varve.cli.text.TextTable;
import io.varve.client.internal.json.Json;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code varve backup list}: the backups of a target. */
@Command(
    name = "list",
    sortOptions = false,
    description = "List the backups in a target, oldest first.",
    footer = {
      "",
      "Exits with 1 if a backup's manifest is damaged.",
      "",
      "Example:",
      "  varve backup list /mnt/backups/varve --json"
    })
public final class BackupListCommand implements Callable<Integer> {

  @Mixin private final BackupTargetOptions at = new BackupTargetOptions();

  private final GlobalOptions globals;
  private final Console console;

  public BackupListCommand(GlobalOptions globals, Console console) {
    this.globals = globals;
    this.console = console;
  }

  @Override
  public Integer call() {
    Output output = new Output(console, globals.json());
    AtomicBoolean damaged = new AtomicBoolean();
    try (BackupTarget target = at.open(console)) {
      BackupCatalog catalog =
          new Backups(target)
              .list(broken -> {
                damaged.set(true);
                output.remark("varve: " + broken.getMessage());
              });
      print(catalog.all(), output);
      List<Backup> newest = catalog.newestOfEachHistory();
      List<Backup> forks =
          newest.stream()
              .filter(one ->
                  newest.stream()
                      .anyMatch(other -> !other.equals(one) && catalog.areRelated(one, other)))
              .toList();
      if (!forks.isEmpty()) {
        output.remark(
            "varve: these are forks of one history, so restores need --backup: "
                + BackupText.withLogs(forks));
      }
      newest.forEach(one -> BackupText.warnOfOrder(catalog, one, output));
    } catch (IOException e) {
      throw at.failed(e);
    }
    output.flush();
    return (damaged.get() ? ExitCode.REFUSED : ExitCode.DONE).code();
  }

  private static void print(List<Backup> backups, Output output) {
    if (output.json()) {
      backups.forEach(backup -> output.result(out -> BackupText.write(backup, out), ""));
      return;
    }
    TextTable table =
        new TextTable("BACKUP", "NODE", "LOGS", "EVENTS", "NEWEST EVENT", "SIZE", "IDENTITY");
    for (Backup backup : backups) {
      table.row(
          backup.name(),
          backup.node(),
          backup.summary().map(all -> Long.toString(all.getLogs())).orElse("?"),
          backup
              .summary()
              .map(all -> Long.toString(all.getEvents()))
              .orElse(backup.head() + " in default"),
          BackupText.newestEvent(backup).map(Json::time).orElse(""),
          Sizes.text(backup.bytes()),
          backup.logIdentity().toString());
    }
    output.line(backups.isEmpty() ? "no backups" : table.toString());
  }
}
