package io.varve.cli.backup;

import static io.varve.cli.backup.RestoreReport.names;

import com.fasterxml.jackson.core.JsonGenerator;
import io.varve.backup.Backup;
import io.varve.backup.BackupCatalog;
import io.varve.cli.text.Counts;
import io.varve.client.json.Json;
import io.varve.node.restore.LogGaps;
import io.varve.node.restore.Restoration;
import io.varve.proto.features.Capability;
import java.io.IOException;

/**
 * The part of a cluster restore's report that names what the new cluster lacks, with the remedies.
 *
 * @param latest the latest backup of the restored history, which may be the restored one
 */
record RestoreGaps(Backup restored, Backup latest, LogGaps logs, int formatLevel) {

  static RestoreGaps of(Backup restored, BackupCatalog catalog, Restoration.Result result) {
    Backup latest =
        catalog.all().stream()
            .filter(other -> catalog.areRelated(other, restored))
            .reduce(restored, (earlier, later) -> later);
    return new RestoreGaps(restored, latest, result.gaps(), result.formatLevel());
  }

  void write(JsonGenerator out) throws IOException {
    Json.writeTexts(out, "arrivedLater", logs.arrivedLater());
    Json.writeTexts(out, "partlyArrived", logs.partlyArrived());
    Json.writeTexts(out, "lackingSettings", logs.lackingSettings());
    Json.writeTexts(out, "movedAway", logs.movedAway());
    Json.writeTexts(out, "droppedBeforeBackup", logs.droppedBeforeBackup());
    out.writeObjectFieldStart("latestBackup");
    BackupText.write(latest, out);
    out.writeEndObject();
    out.writeNumberField("formatLevel", formatLevel);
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
        + "\nRepeat any erasures, revocations, share withdrawals and log drops made after the latest backup, of "
        + Json.time(latest.taken())
        + ". A log that moved away after it is served here as an outdated copy: drop that."
        + (formatLevel < Capability.NEWEST_LEVEL
            ? "\nThe cluster starts at format level %d: run 'varve cluster activate' to get level %d."
                .formatted(formatLevel, Capability.NEWEST_LEVEL)
            : "");
  }

  /** Nothing outside a backup's store records the creation of a log, so these have no names. */
  private String laterLogs() {
    return latest.name().equals(restored.name())
        ? ""
        : "\nLogs that were created after this backup are missing. 'varve log restore' recovers one from the latest backup, "
            + latest.name()
            + latest
                .summary()
                .map(all -> ", which has " + Counts.of(all.getLogs(), "log"))
                .orElse("")
            + ".";
  }
}
