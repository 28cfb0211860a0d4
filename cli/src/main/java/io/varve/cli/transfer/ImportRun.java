package io.varve.cli.transfer;

import io.varve.cli.command.CommandException;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.FileProblems;
import io.varve.cli.command.Output;
import io.varve.cli.command.ProgressBar;
import io.varve.cli.transfer.formats.Entries;
import io.varve.cli.transfer.formats.Entry;
import io.varve.client.ErrorCode;
import io.varve.client.OriginProgress;
import io.varve.client.VarveClient;
import io.varve.sources.Origins;
import java.io.IOException;
import java.util.Locale;
import java.util.Optional;
import java.util.function.DoubleSupplier;

/** Runs one import, and shows its progress. */
final class ImportRun {
  /** Entries between progress updates. */
  private static final int SHOW_EVERY = 100;

  private final VarveClient client;
  private final Output output;
  private final FileProblems problems;
  private final boolean voidInvalid;
  private final boolean keepRecorded;
  private boolean isCopy;
  private boolean recheckAll;
  private boolean inconsistent;

  ImportRun(
      VarveClient client,
      Output output,
      FileProblems problems,
      boolean voidInvalid,
      boolean keepRecorded) {
    this.client = client;
    this.output = output;
    this.problems = problems;
    this.voidInvalid = voidInvalid;
    this.keepRecorded = keepRecorded;
  }

  /** Marks this as a log copy: errors mention no file, and the caller reports what is skipped. */
  ImportRun asCopy() {
    isCopy = true;
    return this;
  }

  /** Whether to have the log compare all committed entries, because later ones may delete them. */
  ImportRun recheckingAll(boolean recheckAll) {
    this.recheckAll = recheckAll;
    return this;
  }

  /**
   * Appends the entries that have not committed yet.
   *
   * @param buffer the import's name
   * @param done fraction of the file read, 0 to 1; NaN = unknown
   * @throws CommandException if an entry is refused; the message says what has committed
   */
  ImportResult append(Entries entries, String buffer, DoubleSupplier done) {
    OriginProgress before = client.originProgress(Origins.IMPORT_CLIENT, buffer);
    ProgressBar progress = new ProgressBar(output);
    // Resend the last committed entry: the log compares it, and so detects a different file
    // imported under the same name.
    long known = recheckAll ? 0 : Math.max(0, before.lastSequence() - 1);
    EntryCheck check =
        new EntryCheck(client.logName(), voidInvalid, keepRecorded, Optional.empty())
            .keepingRevocations(client);
    OriginImport importing =
        new OriginImport(client, buffer, voidInvalid, check, known, before.lastSequence());
    long count = 0;
    try {
      Optional<Entry> passed = Optional.empty();
      for (Optional<Entry> entry = next(entries, importing);
          entry.isPresent();
          entry = next(entries, importing)) {
        count = entry.get().number();
        if (count <= known) {
          passed = entry;
        } else {
          passed = Optional.empty();
          importing.add(entry.get());
          if (count % SHOW_EVERY == 0) {
            progress.show(importing.events(), done.getAsDouble());
          }
        }
      }
      // If the file has fewer entries than have committed, at least compare its last one.
      passed.ifPresent(importing::add);
      importing.finish();
    } catch (CommandException e) {
      importing.abandon();
      progress.clear();
      throw new CommandException(
          e.exit(), e.code(), e.getMessage() + "; " + goingOn(importing, e, buffer), e.field());
    }
    progress.clear();
    ImportResult result = result(importing, progress, buffer, count, entries.noun());
    return isCopy
        ? result
        : result.plus(check.losses()).plus(earlierRuns(before.lastSequence(), entries.noun()));
  }

  private static ImportResult earlierRuns(long entries, String noun) {
    return new ImportResult(
        out -> out.writeNumberProperty("earlierLines", entries),
        entries == 0
            ? ""
            : String.format(
                Locale.ROOT,
                "\nEarlier runs under this name had imported or skipped the %s up to number %,d. Changes to those are ignored; --dry-run counts what the whole file skips.",
                noun,
                entries));
  }

  private Optional<Entry> next(Entries entries, OriginImport importing) {
    try {
      return entries.next();
    } catch (InconsistentExportException e) {
      inconsistent = true;
      throw problems.unreadable(e);
    } catch (IOException e) {
      // Let the preceding entries commit.
      importing.finish();
      throw problems.unreadable(e);
    }
  }

  /** Describes how far the import got and how to resume. */
  private String goingOn(OriginImport importing, CommandException refused, String buffer) {
    String committed =
        importing.committed() == 0
            ? "nothing was imported"
            : "everything before "
                + (importing.stoppedAt().isEmpty() ? "that" : importing.stoppedAt())
                + " was imported";
    if (isCopy) {
      return committed
          + "; the new log is incomplete until the same command succeeds"
          + (refused.code().equals(ErrorCode.INVALID_ARGUMENT.name())
              ? ". If a schema refuses old events, relax that log's 'varve schema mode' meanwhile"
              : "");
    }
    if (inconsistent && importing.committed() > 0) {
      return committed + "; import a corrected file into a new log";
    }
    if (refused.code().equals(ErrorCode.ORIGIN_DIVERGED.name())) {
      return recheckAll
          ? "this file deletes or changes events that were already imported as "
              + buffer
              + "; import it into a new log"
          : "a different file, or this one with other options, was already imported as "
              + buffer
              + "; to import this one too, pass another name with --as";
    }
    if (refused.exit() == ExitCode.UNAVAILABLE || refused.exit() == ExitCode.UNKNOWN) {
      return committed + "; run the same command again to resume";
    }
    // Fixing the file changes its SHA-256, and so its default name.
    return importing.committed() == 0
        ? committed
        : committed + "; fix the file and import it with --as " + buffer + " to resume";
  }

  private ImportResult result(
      OriginImport importing, ProgressBar progress, String buffer, long count, String noun) {
    double seconds = progress.seconds();
    return new ImportResult(
        out -> {
          out.writeStringProperty("outcome", "imported");
          out.writeStringProperty("as", buffer);
          out.writeNumberProperty("lines", count);
          out.writeNumberProperty("events", importing.events());
          out.writeNumberProperty("voids", importing.voids());
          if (importing.events() > 0) {
            out.writeNumberProperty("firstPosition", importing.firstPosition());
            out.writeNumberProperty("lastPosition", importing.lastPosition());
          }
          out.writeNumberProperty("seconds", Math.round(seconds * 1e3) / 1e3);
          out.writeNumberProperty("eventsPerSecond", progress.rate(importing.events()));
        },
        text(importing, progress, count, noun));
  }

  private static String text(
      OriginImport importing, ProgressBar progress, long count, String noun) {
    String voids =
        importing.voids() == 0
            ? ""
            : String.format(Locale.ROOT, "; %,d %s skipped", importing.voids(), noun);
    if (importing.events() == 0) {
      return (count == 0
              ? "imported nothing: the input has no entries"
              : "imported nothing: no new events")
          + voids;
    }
    return String.format(
            Locale.ROOT,
            "imported %,d events of %,d %s at positions %d to %d in %.1f s (%,d a second)",
            importing.events(),
            count,
            noun,
            importing.firstPosition(),
            importing.lastPosition(),
            progress.seconds(),
            progress.rate(importing.events()))
        + voids;
  }
}
