package io.varve.node.backup;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.ByteString;
import io.varve.node.metrics.Metrics;
import io.varve.node.wire.Timestamps;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.NoteBackupRequest;
import io.varve.sources.OwnSource;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.StoredEvent;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** When the log was last backed up, as the log itself says it: so every node knows, for good. */
public final class BackupLog {

  /** The source of these events. */
  static final String SOURCE = OwnSource.BACKUPS.source();

  private static final String LAST = "last";
  private static final ObjectMapper JSON = new ObjectMapper();

  private BackupLog() {}

  /** The append that notes a complete backup. */
  public static Append note(NoteBackupRequest backup) {
    String data =
        JSON.createObjectNode()
            .put("node", backup.getNodeId())
            .put("head", backup.getHead())
            .put("bytes", backup.getBytes())
            .put("takenMicros", Timestamps.toMicros(backup.getTaken()))
            .toString();
    return Append.newBuilder()
        .addEvents(
            NewEvent.newBuilder()
                .setSource(SOURCE)
                .setType("BackupCompleted")
                .setKey(LAST)
                .setContentType("application/json")
                .setData(ByteString.copyFromUtf8(data)))
        .build();
  }

  /** Shows when a backup was last complete. */
  public static void measure(Metrics metrics, LogReader reader) {
    metrics.gauge(
        "varve_backup_last_success_time_seconds",
        "When a backup was last complete, in seconds since 1970; 0 = never.",
        () -> lastSeconds(reader));
  }

  /** The head of the default log in the backup that was completed last; 0 = there is none. */
  public static long lastHead(LogReader reader) {
    try {
      List<StoredEvent> last = reader.latest(SOURCE, LAST, "", 1, Long.MAX_VALUE).events();
      return last.isEmpty()
          ? 0
          : JSON.readTree(last.get(0).data().newInput()).path("head").asLong();
    } catch (IOException e) {
      return 0;
    }
  }

  private static long lastSeconds(LogReader reader) {
    if (reader.version(SOURCE) == 0) {
      return 0;
    }
    List<StoredEvent> last = reader.latest(SOURCE, LAST, "", 1, Long.MAX_VALUE).events();
    return last.isEmpty() ? 0 : TimeUnit.MICROSECONDS.toSeconds(completedMicros(last.get(0)));
  }

  /** While recorded time stands still in the future, it would keep the alert from firing. */
  private static long completedMicros(StoredEvent note) {
    long now = TimeUnit.MILLISECONDS.toMicros(System.currentTimeMillis());
    if (note.recordedMicros() <= now + TimeUnit.MINUTES.toMicros(1)) {
      return note.recordedMicros();
    }
    try {
      long taken = JSON.readTree(note.data().newInput()).path("takenMicros").asLong();
      return taken <= now + TimeUnit.MINUTES.toMicros(1) ? taken : 0;
    } catch (IOException e) {
      return 0;
    }
  }
}
