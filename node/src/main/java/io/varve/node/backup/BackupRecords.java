package io.varve.node.backup;

import io.varve.metrics.Metrics;
import io.varve.node.records.RawRecord;
import io.varve.node.records.RecordJson;
import io.varve.node.records.SystemRecords;
import io.varve.node.records.SystemRecords.OnMalformed;
import io.varve.node.wire.Timestamps;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.NoteBackupRequest;
import io.varve.sources.SystemSource;
import io.varve.statemachine.LogReader;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import tools.jackson.databind.JsonNode;

/** Records the last backup in the log, where it is durable and visible to every node. */
public final class BackupRecords {

  private record Completed(long head, long takenMicros, long recordedMicros) {}

  private static final String LAST = "last";
  private static final SystemRecords<Completed> BACKUPS =
      new SystemRecords<>(SystemSource.BACKUPS.source(), OnMalformed.SKIP, BackupRecords::decode);

  private BackupRecords() {}

  /** The append that records a complete backup. */
  public static Append note(NoteBackupRequest backup) {
    JsonNode data =
        RecordJson.object()
            .put("node", backup.getNodeId())
            .put("head", backup.getHead())
            .put("bytes", backup.getBytes())
            .put("takenMicros", Timestamps.toMicros(backup.getTaken()));
    return Append.newBuilder()
        .addEvents(
            BACKUPS
                .event("BackupCompleted")
                .setKey(LAST)
                .setContentType(RecordJson.CONTENT_TYPE)
                .setData(RecordJson.bytes(data)))
        .build();
  }

  private static Optional<Completed> decode(RawRecord event) {
    JsonNode data = RecordJson.read(event.data());
    return Optional.of(
        new Completed(
            data.path("head").asLong(0),
            data.path("takenMicros").asLong(0),
            event.recordedMicros()));
  }

  /** Registers the gauge for the time of the last completed backup. */
  public static void measure(Metrics metrics, LogReader reader) {
    metrics.gauge(
        "varve_backup_last_success_time_seconds",
        "Completion of the last backup, in Unix time; 0 = never.",
        () -> BACKUPS.get(reader, LAST).map(BackupRecords::completedSeconds).orElse(0L));
  }

  /** The head of the default log in the backup that was completed last; 0 = there is none. */
  public static long lastHead(LogReader reader) {
    return BACKUPS.get(reader, LAST).map(Completed::head).orElse(0L);
  }

  /** Ignores times in the future, which would keep the alert from firing. */
  private static long completedSeconds(Completed backup) {
    return LongStream.of(backup.recordedMicros(), backup.takenMicros())
        .map(TimeUnit.MICROSECONDS::toSeconds)
        .filter(seconds -> seconds <= Instant.now().plusSeconds(60).getEpochSecond())
        .findFirst()
        .orElse(0);
  }
}
