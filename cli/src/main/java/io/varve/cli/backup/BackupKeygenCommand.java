package io.varve.cli.backup;

import io.varve.backup.BackupKeys;
import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.FileProblems;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.cli.command.UsageException;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code varve backup keygen}: creates a key file for encrypted backups. */
@Command(
    name = "keygen",
    sortOptions = false,
    description = {
      "Create a key file for encrypted backups.",
      "Only its owner can read it. An existing file is never overwritten."
    },
    footer = {
      "",
      "Examples:",
      "  varve backup keygen --out backup.key",
      "  varve backup keygen --rotate backup.key --out backup-2.key"
    })
public final class BackupKeygenCommand implements Callable<Integer> {

  @Option(names = "--out", paramLabel = "FILE", description = "Key file to create. Required.")
  private @Nullable Path file;

  @Option(
      names = "--rotate",
      paramLabel = "FILE",
      description = "Current key file. The new file keeps its keys, to read existing backups.")
  private @Nullable Path current;

  private final GlobalOptions globals;
  private final Console console;

  public BackupKeygenCommand(GlobalOptions globals, Console console) {
    this.globals = globals;
    this.console = console;
  }

  @Override
  public Integer call() {
    if (file == null || file.toString().isEmpty() || file.toString().equals("-")) {
      throw new UsageException("--out must name the key file to create");
    }
    BackupKeys keys =
        current == null
            ? BackupKeys.generate()
            : BackupTargetOptions.readKeys(current, "--rotate").rotate();
    write(keys, file);
    Output output = new Output(console, globals.json());
    output.result(
        out -> {
          out.writeStringProperty("outcome", "created");
          out.writeStringProperty("keyId", keys.primaryId());
        },
        "wrote the key "
            + keys.primaryId()
            + " to "
            + file
            + ". Keep a copy away from the cluster and its backups: no restore works without it");
    output.flush();
    return ExitCode.DONE.code();
  }

  private static void write(BackupKeys keys, Path file) {
    FileProblems problems = new FileProblems(file.toString(), "--out");
    try {
      keys.write(file);
    } catch (FileAlreadyExistsException e) {
      throw problems.invalid(file + " exists, and a key file is never overwritten");
    } catch (IOException e) {
      throw problems.unwritable(e);
    }
  }
}
