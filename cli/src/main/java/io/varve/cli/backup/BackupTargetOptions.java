package io.varve.cli.backup;

import com.google.common.base.Throwables;
import io.varve.backup.BackupKeys;
import io.varve.backup.BackupTarget;
import io.varve.backup.BackupTargets;
import io.varve.backup.BrokenBackupException;
import io.varve.backup.S3Options;
import io.varve.backup.S3Options.Addressing;
import io.varve.backup.S3Options.Credentials;
import io.varve.backup.TargetEncryption;
import io.varve.backup.TargetFullException;
import io.varve.cli.command.CommandException;
import io.varve.cli.command.Console;
import io.varve.cli.command.FileProblems;
import io.varve.cli.command.UsageException;
import io.varve.client.internal.text.Printable;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.Spec;

/** Options that select the backup target. */
final class BackupTargetOptions {

  @Parameters(
      paramLabel = "TARGET",
      arity = "0..1",
      description = "Backup location: a directory, or s3://BUCKET/PREFIX.")
  private String name = "";

  @Spec(Spec.Target.MIXEE)
  private @Nullable CommandSpec command;

  @Option(
      names = "--key-file",
      paramLabel = "FILE",
      description = "Key file of an encrypted target, from 'varve backup keygen'.")
  private @Nullable Path keyFile;

  @Option(
      names = "--s3-addressing",
      paramLabel = "path|host",
      description =
          "Path-style or virtual-hosted-style bucket addressing. Default: host for AWS,"
              + " else path.")
  private @Nullable String addressing;

  @Option(
      names = "--s3-credentials",
      paramLabel = "KIND",
      description =
          "Source of S3 credentials: keys (from the environment; default), web-identity,"
              + " container or instance.")
  private String credentials = "keys";

  /**
   * Opens the target.
   *
   * @throws UsageException if the target is missing or invalid, or credentials are missing
   * @throws IOException if the target is unreadable, or the key file does not fit it
   */
  BackupTarget open(Console console) throws IOException {
    if (command != null) {
      checkParentOptions(command, console);
    }
    Optional<BackupKeys> keys =
        Optional.ofNullable(keyFile).map(file -> readKeys(file, "--key-file"));
    BackupTarget target = TargetEncryption.open(storage(console), keys);
    try {
      TargetEncryption.strayPlainFile(target)
          .ifPresent(file ->
              console
                  .err()
                  .println(
                      "Warning: this encrypted target also holds plain text, such as "
                          + Printable.line(file)
                          + ". See docs/backup-encryption.md#when-something-goes-wrong"));
    } catch (IOException e) {
      target.close();
      throw e;
    }
    return target;
  }

  /** The parent command consumes options that precede this one's name, so they have no effect. */
  private static void checkParentOptions(CommandSpec command, Console console) {
    for (OptionSpec option : command.parent().commandLine().getParseResult().matchedOptions()) {
      if (option.longestName().equals("--key-file")) {
        // Without its key, this command would accept a plain target.
        throw new UsageException("--key-file must come after '" + command.name() + "'");
      }
      if (option.scopeType() == ScopeType.LOCAL) {
        console
            .err()
            .println(
                "Warning: " + option.longestName() + " is ignored before '" + command.name() + "'");
      }
    }
  }

  static BackupKeys readKeys(Path file, String option) {
    if (file.toString().isEmpty()) {
      throw new UsageException(option + " must not be empty");
    }
    try {
      return BackupKeys.read(file);
    } catch (IOException e) {
      throw new FileProblems("the key file " + file, option).unreadable(e);
    }
  }

  boolean isEncrypted() {
    return keyFile != null;
  }

  private BackupTarget storage(Console console) {
    if (name.isEmpty()) {
      throw new UsageException("TARGET is missing: a directory, or s3://BUCKET/PREFIX");
    }
    S3Options s3 =
        new S3Options(
            Optional.ofNullable(addressing)
                .map(word -> choice("--s3-addressing", word, Addressing.values())),
            choice("--s3-credentials", credentials, Credentials.values()),
            words -> console.err().println("varve: " + Printable.lines(words)));
    try {
      return BackupTargets.open(name, console.environment(), s3);
    } catch (IllegalArgumentException e) {
      throw new UsageException("TARGET: " + e.getMessage());
    }
  }

  private static <E extends Enum<E>> E choice(String option, String word, E[] choices) {
    List<String> words =
        Stream.of(choices)
            .map(one -> one.name().toLowerCase(Locale.ROOT).replace('_', '-'))
            .toList();
    if (!words.contains(word)) {
      throw new UsageException(
          option + " must be one of " + String.join(", ", words) + ": " + word);
    }
    return choices[words.indexOf(word)];
  }

  /** Converts an I/O failure on the target to a command error. */
  CommandException failed(IOException e) {
    if (e instanceof BrokenBackupException) {
      return CommandException.refused(String.valueOf(e.getMessage()));
    }
    return CommandException.refused("cannot use " + name + ": " + e.getMessage() + reason(e));
  }

  /** Adds what the message lacks, which for some exceptions is only a path. */
  private static String reason(IOException e) {
    if (e instanceof TargetFullException) {
      return ". The target is full: free space with 'varve backup delete', or keep fewer backups. --keep and --keep-days prune no backups of other clusters, or from before a restore";
    }
    for (Throwable cause : Throwables.getCausalChain(e)) {
      if (cause instanceof AccessDeniedException) {
        return ": permission denied";
      }
      if (cause instanceof NotDirectoryException || cause instanceof FileAlreadyExistsException) {
        return ": a file is in the way of a directory of this name";
      }
    }
    return "";
  }
}
