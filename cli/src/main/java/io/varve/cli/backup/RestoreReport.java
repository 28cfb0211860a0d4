package io.varve.cli.backup;

import com.google.common.collect.Iterables;
import io.varve.backup.Backup;
import io.varve.cli.command.Output;
import io.varve.cli.text.Counts;
import io.varve.cli.transfer.ImportResult;
import io.varve.client.Share;
import io.varve.client.internal.json.Json;
import io.varve.client.internal.json.ShareJson;
import io.varve.client.internal.text.Printable;
import io.varve.client.internal.transport.ShareMessages;
import io.varve.node.config.ClusterConfig;
import io.varve.node.disk.NodeIdentity;
import io.varve.node.restore.LogRestoration;
import io.varve.node.restore.Replay;
import io.varve.node.restore.Restoration;
import io.varve.node.restore.RestoredTimers;
import io.varve.proto.v1.ImageSummary;
import io.varve.sources.LogNames;
import io.varve.sources.TimerRecords;
import io.varve.statemachine.store.restore.RestorePoint;
import io.varve.statemachine.store.restore.RestoredStore.RestoreResult;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.core.JsonGenerator;

/** What the restore commands print. */
final class RestoreReport {
  private static final String CUT_REACTIONS =
      " Groups do not repeat reactions that were cut: append those yourself.";

  private RestoreReport() {}

  private static String devicesText(Backup backup, RestorePoint until) {
    return until.isChosen()
        ? "\nDevices do not resend the events that were cut, and offer them as rejected."
        : "\nDevices resend their own events that are newer than the backup. To prevent that,"
            + " restore with --until-time "
            + Json.time(backup.takenAtTheEarliest())
            + " or earlier.";
  }

  static void print(
      Backup backup,
      RestorePoint until,
      Restoration.Result result,
      RestoreGaps gaps,
      ClusterConfig config,
      double seconds,
      Output output) {
    RestoreResult taken = result.taken();
    Replay.Result replayed = result.replayed();
    List<String> others =
        result.members().stream().filter(id -> !id.equals(config.nodeId())).toList();
    output.result(
        out -> {
          out.writeStringProperty("outcome", "restored");
          out.writeStringProperty("backup", backup.name());
          out.writeStringProperty("formerLogIdentity", backup.logIdentity().toString());
          out.writeStringProperty("logIdentity", result.logIdentity().toString());
          out.writeStringProperty("clusterId", result.clusterId().toString());
          out.writeNumberProperty("position", taken.position());
          out.writeStringProperty(
              "chainHash", HexFormat.of().formatHex(taken.chainHash().toByteArray()));
          if (taken.position() > 0) {
            out.writeStringProperty("recorded", Json.time(instant(taken.recordedMicros())));
          }
          out.writeNumberProperty("leftOut", taken.head() - taken.position());
          writeUnconfirmed(out, backup, LogNames.DEFAULT, taken.position());
          out.writeNumberProperty("revokedAgain", result.revokedAgain());
          writeWithdrawn(out, replayed);
          Json.writeTexts(out, "sharesToReview", replayed.sharesToReview());
          out.writeNumberProperty("erasedAgain", replayed.erased());
          Json.writeTexts(out, "droppedAgain", replayed.dropped());
          Json.writeTexts(out, "droppedInFork", replayed.droppedInFork());
          Json.writeTexts(out, "movedInFork", result.movedInFork());
          Json.writeTexts(out, "moved", result.moved());
          Json.writeTexts(out, "lackingKeys", lackingKeys(result));
          writeFollowUps(out, replayed, result.droppedIndexes());
          writeTimers(out, result.timers());
          Json.writeTexts(out, "pausedBefore", result.pausedBefore());
          out.writeBooleanProperty("devicesResend", !until.isChosen());
          gaps.write(out);
          writeLogs(out, backup, result);
          out.writeNumberProperty("head", result.head());
          out.writeNumberProperty("seconds", Math.round(seconds * 1e3) / 1e3);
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
            logLines(backup, result),
            result.logIdentity(),
            repeated(result) + devicesText(backup, until) + gaps.text(),
            config.nodeId(),
            others.isEmpty()
                ? ""
                : ", then " + String.join(", ", others) + " with empty data directories"));
  }

  static void printExact(
      Backup backup,
      String from,
      String as,
      RestorePoint until,
      LogRestoration.Result result,
      ImageSummary copy,
      List<String> groupsContinuing,
      List<String> groupsFromStart,
      List<String> groupsLeftOut,
      RestoredTimers timers,
      Output output) {
    RestoreResult log = result.cut().orElseThrow();
    Replay.Result replayed = result.replayed();
    UUID identity = NodeIdentity.uuid(copy.getLogIdentity());
    output.result(
        out -> {
          out.writeStringProperty("outcome", "restored");
          out.writeStringProperty("log", as);
          out.writeStringProperty("logIdentity", identity.toString());
          out.writeNumberProperty("head", copy.getHead());
          writeCut(out, backup, from, log);
          Json.writeTexts(out, "lackingKeys", log.lackingKeys());
          writeWithdrawn(out, replayed);
          Json.writeTexts(out, "sharesToReview", replayed.sharesToReview());
          writeFollowUps(out, result);
          Json.writeTexts(out, "groupsContinuing", groupsContinuing);
          Json.writeTexts(out, "groupsFromStart", groupsFromStart);
          Json.writeTexts(out, "groupsLeftOut", groupsLeftOut);
          out.writeBooleanProperty("devicesResend", !until.isChosen());
          writeTimers(out, timers);
        },
        as
            + " is restored "
            + cutText(backup, from, log)
            + "\nIts identity is "
            + identity
            + "."
            + (log.cut() > 0 ? CUT_REACTIONS : "")
            + devicesText(backup, until)
            + " This applies where a gateway serves the copy as its own log: a device that opens it by name starts a new buffer."
            + names(
                "Prefix groups of the original that do not consume the copy (to keep one's progress, restore under a name that it matches in this cluster)",
                groupsLeftOut)
            + timersText(timers, replayed.toRepeat())
            + lackingKeysText(log.lackingKeys())
            + withdrawnText(replayed)
            + followUps(result));
  }

  /** Prints the result of a copy without {@code --exact}. */
  static void printEvents(
      Backup backup,
      String from,
      LogRestoration.Result result,
      ImportResult copied,
      List<String> groupsFromStart,
      List<String> missingIndexes,
      Output output) {
    output.result(
        out -> {
          copied.fields().to(out);
          out.writeBooleanProperty("exact", false);
          writeDoubts(out, backup, from, result.position(), result.maySplitAppend());
          writeFollowUps(out, result);
          Json.writeTexts(out, "groupsFromStart", groupsFromStart);
          Json.writeTexts(out, "missingIndexes", missingIndexes);
        },
        copied.text()
            + "\nThe copy has only events: its positions and versions may differ, it stores retried appends again, and it lacks the original's retention rules, schemas, quota and group progress. "
            + keepsThem(from)
            + names("Indexes that the copy lacks (use 'varve index create')", missingIndexes)
            + doubts(backup, from, result.position(), result.maySplitAppend())
            + followUps(result));
  }

  /** The remedy for what a copy without {@code --exact} leaves out. */
  static String keepsThem(String log) {
    return LogNames.isDefault(log) ? "'varve restore' keeps them." : "--exact keeps them.";
  }

  /** Prints what would act on a copy. */
  static void printDryRun(
      String as,
      List<String> continuing,
      List<String> fromStart,
      RestoredTimers timers,
      Output output) {
    output.result(
        out -> {
          out.writeStringProperty("outcome", "would-restore");
          out.writeStringProperty("log", as);
          Json.writeTexts(out, "groupsContinuing", continuing);
          Json.writeTexts(out, "groupsFromStart", fromStart);
          writeTimers(out, timers);
        },
        "Dry run: "
            + as
            + " was not created. It would be consumed by "
            + (continuing.isEmpty() && fromStart.isEmpty()
                ? "no group"
                : String.join(", ", Iterables.concat(continuing, fromStart)))
            + "."
            + timersText(timers, List.of()));
  }

  private static void writeCut(JsonGenerator out, Backup backup, String name, RestoreResult log) {
    out.writeNumberProperty("position", log.position());
    out.writeNumberProperty("kept", log.kept());
    out.writeNumberProperty("cut", log.cut());
    out.writeNumberProperty("expired", expired(log));
    out.writeStringProperty("chainHash", HexFormat.of().formatHex(log.chainHash().toByteArray()));
    writeDoubts(out, backup, name, log.position(), log.maySplitAppend());
  }

  private static String cutText(Backup backup, String name, RestoreResult log) {
    return "up to position "
        + log.position()
        + ", "
        + Counts.of(log.kept(), "event")
        + " kept, "
        + log.cut()
        + " cut"
        + (expired(log) > 0
            ? ", " + expired(log) + " expired before the backup (an earlier backup may have them)"
            : "")
        + doubts(backup, name, log.position(), log.maySplitAppend());
  }

  private static long expired(RestoreResult log) {
    return log.position() - log.kept();
  }

  private static void writeTimers(JsonGenerator out, RestoredTimers timers) {
    out.writeNumberProperty("pendingTimers", timers.pending());
    out.writeNumberProperty("overdueTimers", timers.overdue());
    out.writeNumberProperty("pausedLogs", timers.pausedLogs());
  }

  private static String timersText(RestoredTimers timers, List<Replay.ToRepeat> toRepeat) {
    return (timers.pending() == 0
            ? ""
            : "\nPending timers: "
                + timers.pending()
                + ", of which "
                + timers.overdue()
                + " are overdue and fire at once"
                + (timers.pausedLogs() > 0 ? " unless paused." : ".")
                + (toRepeat.isEmpty()
                    ? ""
                    : " Some may hold erased data: keep consumers stopped until you have repeated the erasures."))
        + (timers.pausedLogs() > 0
            ? "\nTimers are paused in "
                + Counts.of(timers.pausedLogs(), "log")
                + ", until 'varve timer resume'."
            : "")
        + (timers.anyCut()
            ? "\nTimers that the cut reactions had set are not set again, because groups do not repeat them."
            : "");
  }

  private static String lackingKeysText(List<String> sources) {
    return list(
        "Keys of these sources may be missing, because their value at the restore point has expired:",
        sources.stream()
            .map(source ->
                source
                    + (source.endsWith(TimerRecords.SOURCES)
                        ? " (timers may be lost: prefer a backup from closer to the restore point)"
                        : "")));
  }

  static String reviewShares(List<String> logs) {
    return "Warning: once your services have caught up, review the shares of "
        + String.join(", ", logs)
        + ". Intents and events that are handled again may give a withdrawn share back.";
  }

  static Instant instant(long micros) {
    return Instant.EPOCH.plus(micros, ChronoUnit.MICROS);
  }

  /** Describes what the backup contained but the restored state lacks. */
  private static String repeated(Restoration.Result result) {
    Replay.Result replayed = result.replayed();
    StringBuilder text = new StringBuilder();
    if (logs(result).values().stream().anyMatch(log -> log.cut() > 0)) {
      text.append(CUT_REACTIONS);
    }
    if (result.revokedAgain() > 0) {
      text.append(" Later revocations that still apply: ")
          .append(result.revokedAgain())
          .append('.');
    }
    text.append(withdrawnText(replayed));
    if (!replayed.sharesToReview().isEmpty()) {
      text.append('\n').append(reviewShares(replayed.sharesToReview()));
    }
    return text
        + erasedText(replayed)
        + names(
            "Logs that were dropped later, and are dropped again (--spare keeps one)",
            replayed.dropped())
        + names(
            "Logs that are kept, although a fork of this history has dropped them",
            replayed.droppedInFork())
        + names(
            "Logs that are served, although a fork of this history has moved them to another cluster, whose appends and erasures they lack",
            result.movedInFork())
        + names(
            "Logs that have moved or were sealed, and are kept but not served ('varve log move --finish' deletes one, and --reopen serves it)",
            result.moved())
        + names(
            "Logs whose timers were already paused ('varve timer resume --all-logs --except LOG' keeps that)",
            result.pausedBefore())
        + timersText(result.timers(), replayed.toRepeat())
        + lackingKeysText(lackingKeys(result))
        + followUps(replayed, result.droppedIndexes());
  }

  private static List<String> lackingKeys(Restoration.Result result) {
    return result.logs().entrySet().stream()
        .flatMap(
            log -> log.getValue().lackingKeys().stream().map(source -> log.getKey() + " " + source))
        .toList();
  }

  /** The logs that the restored cluster has. */
  private static Map<String, RestoreResult> logs(Restoration.Result result) {
    Map<String, RestoreResult> logs = new LinkedHashMap<>(result.logs());
    result.replayed().dropped().forEach(logs::remove);
    return logs;
  }

  private static void writeLogs(JsonGenerator out, Backup backup, Restoration.Result result) {
    out.writeArrayPropertyStart("logs");
    for (Map.Entry<String, RestoreResult> log : logs(result).entrySet()) {
      out.writeStartObject();
      out.writeStringProperty("log", log.getKey());
      writeCut(out, backup, log.getKey(), log.getValue());
      out.writeEndObject();
    }
    out.writeEndArray();
  }

  private static String logLines(Backup backup, Restoration.Result result) {
    StringBuilder text = new StringBuilder();
    logs(result)
        .forEach((name, log) -> text.append("\n  " + name + ": " + cutText(backup, name, log)));
    return text.toString();
  }

  /** Writes what is uncertain about the end of a restored log. */
  private static void writeDoubts(
      JsonGenerator out, Backup backup, String log, long position, boolean maySplitAppend) {
    writeUnconfirmed(out, backup, log, position);
    if (maySplitAppend) {
      out.writeBooleanProperty("maySplitAppend", true);
    }
  }

  private static String doubts(Backup backup, String log, long position, boolean maySplitAppend) {
    return (hasUnconfirmed(backup, log, position) ? BackupText.unconfirmed(backup, log) : "")
        + (maySplitAppend
            ? "\nThe cut may split an append: the events around it have the same recorded time,"
                + " and no known append id."
            : "");
  }

  private static void writeUnconfirmed(
      JsonGenerator out, Backup backup, String log, long position) {
    if (hasUnconfirmed(backup, log, position)) {
      out.writeNumberProperty("unconfirmedFrom", backup.unconfirmedFromIn(log));
    }
  }

  private static boolean hasUnconfirmed(Backup backup, String log, long position) {
    return backup.unconfirmedFromIn(log) > 0 && backup.unconfirmedFromIn(log) <= position;
  }

  private static void writeWithdrawn(JsonGenerator out, Replay.Result replayed) {
    out.writeNumberProperty("withdrawnAgain", replayed.withdrawn().size());
    out.writeArrayPropertyStart("withdrawnShares");
    for (Replay.Withdrawn one : replayed.withdrawn()) {
      out.writeStartObject();
      out.writeStringProperty("log", one.log());
      ShareJson.writeFields(out, ShareMessages.share(one.share()));
      out.writeEndObject();
    }
    out.writeEndArray();
  }

  private static String withdrawnText(Replay.Result replayed) {
    return list(
        "Shares that were withdrawn or reduced later, and are again:",
        replayed.withdrawn().stream().map(RestoreReport::describe));
  }

  private static String describe(Replay.Withdrawn withdrawn) {
    Share share = ShareMessages.share(withdrawn.share());
    return "%s: %s for %s %s, access now %s"
        .formatted(
            withdrawn.log(),
            share.prefix(),
            ShareJson.word(share.holder().kind()),
            share.holder().id(),
            ShareJson.word(share.access()));
  }

  private static String erasedText(Replay.Result replayed) {
    return replayed.erased() == 0
        ? ""
        : "\nEvents that were erased later, and are erased again: " + replayed.erased() + ".";
  }

  private static void writeFollowUps(JsonGenerator out, LogRestoration.Result result) {
    out.writeNumberProperty("erasedAgain", result.replayed().erased());
    if (result.movedTo().isPresent()) {
      out.writeStringProperty("movedTo", result.movedTo().get());
    }
    writeFollowUps(out, result.replayed(), result.droppedIndexes());
  }

  /** Writes what the operator has to do after any kind of restore. */
  private static void writeFollowUps(
      JsonGenerator out, Replay.Result replayed, List<String> droppedIndexes) {
    Json.writeTexts(out, "droppedIndexes", droppedIndexes);
    out.writeArrayPropertyStart("erasuresToRepeat");
    for (Replay.ToRepeat erasure : replayed.toRepeat()) {
      out.writeStartObject();
      out.writeStringProperty("log", erasure.log());
      out.writeStringProperty("reason", erasure.reason());
      out.writeEndObject();
    }
    out.writeEndArray();
  }

  private static String followUps(LogRestoration.Result result) {
    return erasedText(result.replayed())
        + result
            .movedTo()
            .map(cluster ->
                "\nThe copy lacks the appends and erasures of the cluster "
                    + cluster
                    + ", to which the log has moved: repeat those erasures.")
            .orElse("")
        + followUps(result.replayed(), result.droppedIndexes());
  }

  private static String followUps(Replay.Result replayed, List<String> droppedIndexes) {
    return names(
            "Indexes that were dropped after the restore point, and so are missing or have a later definition (see 'varve index list')",
            droppedIndexes)
        + list(
            "Repeat these erasures, unless this backup was made after you did. They may have matched expired events that this backup still has:",
            replayed.toRepeat().stream().map(one -> one.log() + ": " + one.reason()));
  }

  /** One line; empty without names. */
  static String names(String heading, List<String> names) {
    return names.isEmpty() ? "" : "\n" + heading + ": " + String.join(", ", names) + ".";
  }

  /** A heading and a line per item; empty without items. */
  private static String list(String heading, Stream<String> items) {
    String lines = items.map(item -> "\n  " + Printable.line(item)).collect(Collectors.joining());
    return lines.isEmpty() ? "" : "\n" + heading + lines;
  }
}
