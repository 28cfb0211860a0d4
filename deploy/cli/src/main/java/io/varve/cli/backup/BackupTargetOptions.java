package io.varve.cli.backup;

import io.varve.backup.BackupTarget;
import io.varve.backup.BackupTargets;
import io.varve.backup.BrokenBackupException;
import io.varve.cli.command.CommandException;
import io.varve.cli.command.UsageException;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.util.Map;
import picocli.CommandLine.Parameters;

/** Where backups lie. */
final class BackupTargetOptions {

  @Parameters(
      paramLabel = "TARGET",
      arity = "0..1",
      description = "Where backups lie: a directory, or s3://BUCKET/PREFIX.")
  private String name = "";

  /**
   * Opens it.
   *
   * @param environment the environment variables, which have the keys of stores
   * @throws UsageException if it is missing or no target, or a key is missing
   */
  BackupTarget open(Map<String, String> environment) {
    if (name.isEmpty()) {
      throw new UsageException("TARGET is missing: a directory, or s3://BUCKET/PREFIX");
    }
    try {
      return BackupTargets.open(name, environment);
    } catch (IllegalArgumentException e) {
      throw new UsageException("TARGET: " + e.getMessage());
    }
  }

  /** What a failure to read or write there means. */
  CommandException failed(IOException e) {
    if (e instanceof BrokenBackupException) {
      return CommandException.refused(String.valueOf(e.getMessage()));
    }
    boolean denied = e instanceof AccessDeniedException;
    return CommandException.refused(
        "cannot use " + name + ": " + e.getMessage() + (denied ? ": this user may not" : ""));
  }
}
