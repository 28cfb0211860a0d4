package io.varve.cli.backup;

import io.varve.backup.Backup;
import io.varve.backup.Backups;
import io.varve.cli.command.CommandException;
import io.varve.cli.command.Output;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Which backup of a target a command is about. */
final class ChosenBackup {

  @Option(
      names = "--backup",
      paramLabel = "NAME",
      description = "Which one, as 'varve backup list' names it. Default: the newest.")
  private @Nullable String name;

  /** Finds it; says which backups cannot be read. */
  Backup find(Backups backups, Output output) throws IOException {
    if (name == null) {
      return backups
          .newest(broken -> output.remark("varve: " + broken.getMessage()))
          .orElseThrow(() -> CommandException.refused("there is no backup"));
    }
    try {
      return backups.read(name);
    } catch (NoSuchFileException e) {
      throw CommandException.invalid("there is no backup named " + name, "--backup");
    }
  }
}
