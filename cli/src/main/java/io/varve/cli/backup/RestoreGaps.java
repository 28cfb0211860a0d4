package io.varve.cli.backup;

import static io.varve.cli.backup.RestoreReport.names;

import com.google.common.collect.Iterables;
import io.varve.backup.Backup;
import io.varve.backup.BackupCatalog;
import io.varve.cli.text.Counts;
import io.varve.client.internal.json.Json;
import io.varve.node.restore.LogGaps;
import io.varve.node.restore.Restoration;
import io.varve.proto.features.Capability;
import java.time.Instant;
import tools.jackson.core.JsonGenerator;

/**
 * The part of a cluster restore's report that names what the new cluster lacks, with the remedies.
 *
 * @param latest the latest backup of the restored one's cluster, which may be that one
 * @param hasForks whether a cluster that was restored from the same history has later backups
 */
record RestoreGaps(
    Backup restored, Backup latest, boolean hasForks, LogGaps logs, int formatLevel) {

  static RestoreGaps of(Backup restored, BackupCatalog catalog, Restoration.Result result) {
    Backup latest = Iterables.getLast(catalog.of(restored.logIdentity()), restored);
    boolean hasForks =
        catalog.all().stream()
            .anyMatch(other ->
                !other.logIdentity().equals(restored.logIdentity())
                    && catalog.areRelated(other, restored)
                    && other.sequence() > restored.sequence());
    return new RestoreGaps(restored, latest, hasForks, result.gaps(), result.formatLevel());
  }

  /** Not the backup's own time: it may be the copy of a node that had long been stopped. */
  private Instant completeUpTo() {
    return BackupText.newestEvent(latest).or(latest::recorded).orElse(Instant.EPOCH);
  }

  void write(JsonGenerator out) {
    Json.writeTexts(out, "arrivedLater", logs.arrivedLater());
    Json.writeTexts(out, "partlyArrived", logs.partlyArrived());
    Json.writeTexts(out, "lackingSettings", logs.lackingSettings());
    Json.writeTexts(out, "movedAway", logs.movedAway());
    Json.writeTexts(out, "droppedBeforeBackup", logs.droppedBeforeBackup());
    out.writeObjectPropertyStart("latestBackup");
    BackupText.write(latest, out);
    out.writeEndObject();
    out.writeStringProperty("repeatAfter", Json.time(completeUpTo()));
    out.writeNumberProperty("formatLevel", formatLevel);
  }

  String text() {
    return names(
            "Logs that arrived after this backup, and so are missing with their whole history, or are an earlier copy ('varve log restore --exact' recovers one from a later backup)",
            logs.arrivedLater())
        + names(
            "Logs that had not finished arriving, and are missing (repeat their 'varve log restore', or see docs/recovery-reference.md#interrupted-moves)",
            logs.partlyArrived())
        + names(
            "Logs that arrived after the restore point, and so lack their retention rules, schemas and quota (set them again)",
            logs.lackingSettings())
        + names(
            "Logs that have moved away since the restore point, and are not restored (use their new cluster's backups)",
            logs.movedAway())
        + names(
            "Logs that were dropped between the restore point and this backup, and stay dropped ('varve log restore --spare' recovers one from an earlier backup)",
            logs.droppedBeforeBackup())
        + laterLogs()
        + "\nRepeat any erasures, revocations, share withdrawals and log drops made after "
        + Json.time(completeUpTo())
        + ", when the newest event of that cluster's backups was recorded. A log that moved away since is served here as an outdated copy: drop that."
        + (hasForks
            ? "\nThe target also has later backups of a cluster that shares this history: see 'varve backup list'. Repeat what was done there after its latest backup too, unless it was a trial."
            : "")
        + (formatLevel < Capability.NEWEST_LEVEL
            ? "\nThe cluster starts at format level %d: run 'varve cluster activate' to get level %d."
                .formatted(formatLevel, Capability.NEWEST_LEVEL)
            : "");
  }

  /** Nothing outside a backup's store records the creation of a log, so these have no names. */
  private String laterLogs() {
    return latest.name().equals(restored.name())
        ? ""
        : "\nAny log that was created after this backup is missing. 'varve log restore' recovers one from that cluster's latest backup, "
            + latest.name()
            + latest
                .summary()
                .map(all -> ", which has " + Counts.of(all.getLogs(), "log"))
                .orElse("")
            + ".";
  }
}
