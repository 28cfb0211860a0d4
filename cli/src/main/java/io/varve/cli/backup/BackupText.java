package io.varve.cli.backup;

import io.varve.backup.Backup;
import io.varve.backup.BackupCatalog;
import io.varve.cli.command.Output;
import io.varve.client.internal.json.Json;
import io.varve.client.internal.transport.Convert;
import io.varve.proto.v1.StoreSummary;
import io.varve.sources.LogNames;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.core.JsonGenerator;

/** Formats backups as text and JSON. */
final class BackupText {

  private BackupText() {}

  /** Writes the JSON fields common to all backup commands. */
  static void write(Backup backup, JsonGenerator out) {
    out.writeStringProperty("backup", backup.name());
    out.writeStringProperty("taken", Json.time(backup.taken()));
    out.writeStringProperty("node", backup.node());
    out.writeStringProperty("logIdentity", backup.logIdentity().toString());
    out.writeNumberProperty("head", backup.head());
    out.writeStringProperty("chainHash", backup.chainHash());
    if (backup.recorded().isPresent()) {
      out.writeStringProperty("recorded", Json.time(backup.recorded().get()));
    }
    if (backup.summary().isPresent()) {
      out.writeNumberProperty("logs", backup.summary().get().getLogs());
      out.writeNumberProperty("events", backup.summary().get().getEvents());
    }
    if (newestEvent(backup).isPresent()) {
      out.writeStringProperty("newestEvent", Json.time(newestEvent(backup).get()));
    }
    out.writeNumberProperty("bytes", backup.bytes());
    if (backup.unconfirmedFrom() > 0) {
      out.writeNumberProperty("unconfirmedFrom", backup.unconfirmedFrom());
    }
    if (!backup.unconfirmedLogs().isEmpty()) {
      out.writeObjectPropertyStart("unconfirmedLogs");
      for (Map.Entry<String, Long> log : backup.unconfirmedLogs().entrySet()) {
        out.writeNumberProperty(log.getKey(), log.getValue());
      }
      out.writeEndObject();
    }
  }

  /** Returns a line, preceded by a newline, for each log with possibly unacknowledged events. */
  static String unconfirmed(Backup backup) {
    return Stream.concat(Stream.of(LogNames.DEFAULT), backup.unconfirmedLogs().keySet().stream())
        .map(log -> unconfirmed(backup, log))
        .collect(Collectors.joining());
  }

  static String unconfirmed(Backup backup, String log) {
    long from = backup.unconfirmedFromIn(log);
    return from == 0
        ? ""
        : "\nEvents"
            + (LogNames.isDefault(log) ? "" : " of " + log)
            + " from position "
            + from
            + " on may not have been acknowledged.";
  }

  /** The newest recorded time in any log, if the manifest has it. */
  static Optional<Instant> newestEvent(Backup backup) {
    return backup
        .summary()
        .filter(StoreSummary::hasRecorded)
        .map(summary -> Convert.instant(summary.getRecorded()));
  }

  /** Names the backups that may have more history than the one that counts as the newest. */
  static void warnOfOrder(BackupCatalog catalog, Backup newest, Output output) {
    List<String> others = catalog.possiblyNewerThan(newest).stream().map(Backup::name).toList();
    if (!others.isEmpty()) {
      output.remark(
          "Warning: "
              + newest.name()
              + " counts as the newest, but versions before 0.5 record only the head of default. These may have more events in other logs: "
              + String.join(", ", others));
    }
  }

  /** Names backups with their logs and heads. */
  static String withLogs(List<Backup> backups) {
    return backups.stream()
        .map(one -> "%s (log %s, head %d)".formatted(one.name(), one.logIdentity(), one.head()))
        .collect(Collectors.joining(", "));
  }
}
