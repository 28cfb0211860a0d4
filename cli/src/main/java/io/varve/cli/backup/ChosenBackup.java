package io.varve.cli.backup;

import io.varve.backup.Backup;
import io.varve.backup.BackupCatalog;
import io.varve.backup.Backups;
import io.varve.backup.BrokenBackupException;
import io.varve.cli.command.CommandException;
import io.varve.cli.command.Output;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The option that selects one backup of a target. */
final class ChosenBackup {

  @Option(
      names = "--backup",
      paramLabel = "NAME",
      description = "Backup name, as shown by 'varve backup list'. Default: the newest.")
  private @Nullable String name;

  /**
   * Returns the named backup, or else the newest, with a warning if another may be newer.
   *
   * @param onBroken called for each unreadable manifest, which might be the newest
   * @param onSeveral called with a description of the histories if there are several; unless it
   *     throws, the most recently written one is used
   */
  Backup find(
      Backups backups,
      Consumer<BrokenBackupException> onBroken,
      Consumer<String> onSeveral,
      Output output)
      throws IOException {
    return name == null ? newest(backups.list(onBroken), onSeveral, output) : named(backups, name);
  }

  private static Backup newest(BackupCatalog catalog, Consumer<String> onSeveral, Output output) {
    List<Backup> newest = catalog.newestOfEachHistory();
    if (newest.isEmpty()) {
      throw CommandException.refused("there is no backup");
    }
    Backup last = newest.get(newest.size() - 1);
    if (newest.size() > 1) {
      boolean forks = newest.stream().allMatch(other -> catalog.areRelated(other, last));
      onSeveral.accept(
          "the target holds "
              + (forks ? "forks of one history" : "unrelated logs")
              + ". The newest of each: "
              + BackupText.withLogs(newest));
    }
    BackupText.warnOfOrder(catalog, last, output);
    return last;
  }

  private static Backup named(Backups backups, String name) throws IOException {
    try {
      return backups.read(name);
    } catch (NoSuchFileException e) {
      throw CommandException.invalid("there is no backup named " + name, "--backup");
    }
  }

  /** The backup to restore, and all readable backups of its target. */
  record ToRestore(Backup backup, BackupCatalog catalog) {}

  /**
   * Like {@link #find}, but refuses to choose between histories, or to pass over a later backup
   * that is unreadable. Reports unreadable backups even if one is named.
   */
  ToRestore findSole(Backups backups, Output output) throws IOException {
    BackupCatalog catalog = backups.list(broken -> output.remark("varve: " + broken.getMessage()));
    if (name != null) {
      return new ToRestore(named(backups, name), catalog);
    }
    Backup found =
        newest(
            catalog,
            histories -> {
              throw CommandException.invalid(histories + ". Name one with --backup", "--backup");
            },
            output);
    requireLaterOnesReadable(backups, found);
    return new ToRestore(found, catalog);
  }

  /** An unreadable backup can be dated only by its name, which starts with its time. */
  private static void requireLaterOnesReadable(Backups backups, Backup found) throws IOException {
    for (String other : backups.names()) {
      if (other.matches("\\d{8}T.*") && other.compareTo(found.name()) > 0) {
        try {
          var _ = backups.read(other);
        } catch (BrokenBackupException e) {
          throw CommandException.invalid(
              "backup "
                  + other
                  + " is unreadable, and may be the latest. To restore without it, pass --backup "
                  + found.name(),
              "--backup");
        }
      }
    }
  }
}
