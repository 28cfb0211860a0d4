package io.varve.cli.backup;

import io.varve.backup.Backup;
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
   * Returns the named backup, or else the newest.
   *
   * @param onBroken called for each unreadable manifest, which might be the newest
   * @param onUnrelated called with the newest backup of each history if there are several; unless
   *     it throws, the most recently written history is used
   */
  Backup find(
      Backups backups, Consumer<BrokenBackupException> onBroken, Consumer<List<Backup>> onUnrelated)
      throws IOException {
    if (name == null) {
      List<Backup> newest = backups.list(onBroken).newestOfEachHistory();
      if (newest.isEmpty()) {
        throw CommandException.refused("there is no backup");
      }
      if (newest.size() > 1) {
        onUnrelated.accept(newest);
      }
      return newest.get(newest.size() - 1);
    }
    try {
      return backups.read(name);
    } catch (NoSuchFileException e) {
      throw CommandException.invalid("there is no backup named " + name, "--backup");
    }
  }

  /** Like {@link #find}, but refuses to choose between unrelated logs. Used by restores. */
  Backup findSole(Backups backups, Output output) throws IOException {
    return find(
        backups,
        broken -> output.remark("varve: " + broken.getMessage()),
        newest -> {
          throw CommandException.invalid(
              "the target holds unrelated logs; name a backup with --backup. The newest of each: "
                  + BackupText.withLogs(newest),
              "--backup");
        });
  }
}
