package io.varve.cli.backup;

import io.varve.backup.Backup;
import io.varve.backup.BackupTarget;
import io.varve.backup.Backups;
import io.varve.backup.BrokenBackupException;
import io.varve.backup.Revocations;
import io.varve.cli.command.CommandException;
import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.cli.command.Progress;
import io.varve.cli.command.UsageException;
import io.varve.cli.servers.NodeConfigOptions;
import io.varve.cli.text.Sizes;
import io.varve.client.json.Json;
import io.varve.client.text.Printable;
import io.varve.node.config.ClusterConfig;
import io.varve.node.restore.Restoration;
import io.varve.proto.v1.RecordedEvent;
import io.varve.statemachine.StoreException;
import io.varve.statemachine.snapshot.FileTrees;
import io.varve.statemachine.store.RestoreException;
import io.varve.statemachine.store.RestorePoint;
import io.varve.statemachine.store.RestoredStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code varve restore}: a backup becomes a new cluster's log. */
@Command(
    name = "restore",
    sortOptions = false,
    description = {
      "Found a new cluster with everything that a backup has, on this machine, whose node must not"
          + " run.",
      "The node's data directory must be empty. Start the node afterwards, then the other members"
          + " with empty data directories: they copy the log from it. Appends are refused until a"
          + " majority of the members has it."
    },
    footer = {
      "",
      "Examples:",
      "  varve restore /mnt/backups/varve --config /etc/varve/node.yaml",
      "  varve restore /mnt/backups/varve --config node.yaml --until-time 2026-12-22T03:00:00Z"
    })
public final class RestoreCommand implements Callable<Integer> {

  /** Clocks that are this far apart are not merely unsynchronized. */
  private static final Duration CLOCKS_DIFFER = Duration.ofMinutes(2);

  @Mixin private final BackupTargetOptions at = new BackupTargetOptions();

  @Mixin private final ChosenBackup chosen = new ChosenBackup();

  @Mixin private final NodeConfigOptions node = new NodeConfigOptions();

  @Option(
      names = "--until-position",
      paramLabel = "P",
      description = "Leave out what has a higher position.")
  private @Nullable Long position;

  @Option(
      names = "--until-time",
      paramLabel = "TIME",
      description = "Leave out what was recorded later, as in 2026-12-22T03:00:00Z.")
  private @Nullable String time;

  @Option(
      names = "--spare",
      paramLabel = "LOG",
      description = "Keep this log, though it was dropped after the backup. May be repeated.")
  private Set<String> spared = new HashSet<>();

  private final GlobalOptions globals;
  private final Console console;

  public RestoreCommand(GlobalOptions globals, Console console) {
    this.globals = globals;
    this.console = console;
  }

  @Override
  public Integer call() {
    Output output = new Output(console, globals.json());
    RestorePoint until = until();
    ClusterConfig config = node.load(console.environment()).cluster();
    try (BackupTarget target = at.open(console)) {
      Backups backups = new Backups(target);
      Backup backup = chosen.findSole(backups, output);
      requireTime(backup, until);
      Progress progress = new Progress(output, "MiB").alsoInLogs();
      var revocations = new Revocations(target).lackedBy(backup.logIdentity());
      Restoration.Result result = restore(backups, backup, config, until, revocations, progress);
      report(backup, result, config, progress.seconds(), output);
      output.flush();
      return ExitCode.DONE.code();
    } catch (IOException e) {
      throw at.failed(e);
    }
  }

  private RestorePoint until() {
    if (position != null && time != null) {
      throw new UsageException("--until-position and --until-time exclude each other");
    }
    if (position != null) {
      if (position < 1) {
        throw new UsageException("--until-position must be 1 or more: " + position);
      }
      return RestorePoint.at(position);
    }
    if (time == null) {
      return RestorePoint.NEWEST;
    }
    try {
      return RestorePoint.recordedBy(micros(Instant.parse(time)));
    } catch (DateTimeParseException | ArithmeticException e) {
      throw new UsageException("--until-time is no time such as 2026-12-22T03:00:00Z: " + time);
    }
  }

  /** What came after a backup was taken is missing in it, not left out. */
  private static void requireTime(Backup backup, RestorePoint until) {
    if (until.recordedMicros() == Long.MAX_VALUE) {
      return;
    }
    Instant taken = backup.takenAtTheEarliest();
    if (backup.recorded().filter(newest -> newest.isAfter(taken.plus(CLOCKS_DIFFER))).isPresent()) {
      throw CommandException.invalid(
          "backup %s was taken at %s, and its newest event is recorded at %s: a clock was wrong, so recorded times do not say what was written when. Use --until-position"
              .formatted(backup.name(), Json.time(taken), Json.time(backup.recorded().get())),
          "--until-time");
    }
    if (until.recordedMicros() > micros(taken)) {
      throw CommandException.invalid(
          "backup " + backup.name() + " was taken before that, at " + Json.time(taken),
          "--until-time");
    }
  }

  private Restoration.Result restore(
      Backups backups,
      Backup backup,
      ClusterConfig config,
      RestorePoint until,
      LongFunction<List<RecordedEvent>> revocations,
      Progress progress)
      throws IOException {
    try {
      return Restoration.run(
          config,
          directory -> {
            requireRoom(backup, directory);
            try {
              backups.resume(backup, directory, progress.ofBytes(backup.bytes()));
            } catch (BrokenBackupException e) {
              // No second run would get further, so nothing is kept for one.
              throw CommandException.refused(String.valueOf(e.getMessage()));
            }
          },
          until,
          revocations,
          spared);
    } catch (UncheckedIOException e) {
      throw new IOException(
          e.getCause().getMessage() + ". Run the same command again: it goes on where it stopped",
          e);
    } catch (RestoreException | StoreException e) {
      throw CommandException.refused("cannot restore " + backup.name() + ": " + e.getMessage());
    } finally {
      progress.clear();
    }
  }

  private static void requireRoom(Backup backup, Path directory) throws IOException {
    long free =
        Files.getFileStore(directory).getUsableSpace()
            + FileTrees.children(directory).stream()
                .mapToLong(file -> file.toFile().length())
                .sum();
    if (free < backup.bytes()) {
      throw new RestoreException(
          "it has %s, and %s are free in %s"
              .formatted(Sizes.text(backup.bytes()), Sizes.text(free), directory));
    }
  }

  private static void report(
      Backup backup,
      Restoration.Result result,
      ClusterConfig config,
      double seconds,
      Output output) {
    RestoredStore.TakenOver taken = result.taken();
    boolean doubtful = backup.unconfirmedFrom() > 0 && backup.unconfirmedFrom() <= taken.position();
    List<String> others =
        result.members().stream().filter(id -> !id.equals(config.nodeId())).toList();
    output.result(
        out -> {
          out.writeStringField("outcome", "restored");
          out.writeStringField("backup", backup.name());
          out.writeStringField("formerLogIdentity", backup.logIdentity().toString());
          out.writeStringField("logIdentity", result.logIdentity().toString());
          out.writeStringField("clusterId", result.clusterId().toString());
          out.writeNumberField("position", taken.position());
          out.writeStringField(
              "chainHash", HexFormat.of().formatHex(taken.chainHash().toByteArray()));
          if (taken.position() > 0) {
            out.writeStringField("recorded", Json.time(instant(taken.recordedMicros())));
          }
          out.writeNumberField("leftOut", taken.head() - taken.position());
          if (doubtful) {
            out.writeNumberField("unconfirmedFrom", backup.unconfirmedFrom());
          }
          out.writeNumberField("revokedAgain", result.revokedAgain());
          out.writeNumberField("erasedAgain", result.erasedAgain());
          Json.writeTexts(out, "droppedAgain", result.droppedAgain());
          Json.writeTexts(out, "lackingKeys", result.lackingKeys());
          out.writeNumberField("head", result.head());
          out.writeNumberField("seconds", Math.round(seconds * 1e3) / 1e3);
        },
        String.format(
            Locale.ROOT,
            "%s is restored up to position %d%s, in %.1f s%s%nThe log's identity is now %s.%s%nStart %s"
                + " now%s.",
            backup.name(),
            taken.position(),
            taken.head() > taken.position()
                ? ", without the " + (taken.head() - taken.position()) + " events after it"
                : "",
            seconds,
            doubtful ? BackupText.unconfirmed(backup) : "",
            result.logIdentity(),
            repeated(result),
            config.nodeId(),
            others.isEmpty()
                ? ""
                : ", then " + String.join(", ", others) + " with empty data directories"));
  }

  private static long micros(Instant time) {
    return ChronoUnit.MICROS.between(Instant.EPOCH, time);
  }

  private static Instant instant(long micros) {
    return Instant.EPOCH.plus(micros, ChronoUnit.MICROS);
  }

  /** What the restored state lacks, though the backup had it. */
  private static String repeated(Restoration.Result result) {
    StringBuilder text = new StringBuilder();
    if (result.revokedAgain() > 0) {
      text.append(" Later revocations that still hold: ").append(result.revokedAgain()).append('.');
    }
    if (result.erasedAgain() > 0) {
      text.append("\nEvents that were erased later, and are erased again: ")
          .append(result.erasedAgain())
          .append('.');
    }
    if (!result.droppedAgain().isEmpty()) {
      text.append("\nLogs that were dropped later, and are dropped again (--spare keeps one): ")
          .append(String.join(", ", result.droppedAgain()))
          .append('.');
    }
    if (!result.lackingKeys().isEmpty()) {
      text.append("\nKeys of these sources may lack their value of that time, as it has expired:");
      result.lackingKeys().forEach(source -> text.append("\n  ").append(Printable.line(source)));
    }
    return text.toString();
  }
}
