package io.varve.node.restore;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.ByteString;
import io.varve.node.records.RawRecord;
import io.varve.node.records.RecordJson;
import io.varve.node.records.Stamps;
import io.varve.node.records.SystemRecords;
import io.varve.node.records.SystemRecords.OnMalformed;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.v1.NewEvent;
import io.varve.sources.OwnSource;
import io.varve.statemachine.LogReader;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * The restores that a log has behind it, as they stand in the source {@link OwnSource#RESTORES}: an
 * event when one begins the log anew, and one when a majority of the new members has it.
 */
public final class RestoreLog {

  private static final String RESTORED = "LogRestored";
  private static final String COMPLETED = "RestoreCompleted";

  private static final SystemRecords<Restored> RESTORES =
      new SystemRecords<>(OwnSource.RESTORES.source(), OnMalformed.SKIP, RestoreLog::decode);

  private RestoreLog() {}

  /**
   * Where a log went on under another identity.
   *
   * @param logIdentity what its identity was before
   * @param lastPosition the newest position taken over; the old log may have had more
   * @param appendIdsAfter the append ids of events at or below this position are not known any more
   */
  public record Restored(UUID logIdentity, long lastPosition, long appendIdsAfter) {}

  /** All restores that a node knows of, in order. What others wrote into the source is left out. */
  public static List<Restored> read(LogReader reader) {
    List<Restored> restores = new ArrayList<>();
    RESTORES.forEachAfter(reader, 0, restores::add);
    return List.copyOf(restores);
  }

  /** Decodes an event of this source that was read elsewhere; empty if it records no restore. */
  public static Optional<Restored> restored(String type, ByteString payload) {
    return RESTORES.decode(type, "", payload);
  }

  private static Optional<Restored> decode(RawRecord event) throws IOException {
    if (!event.type().equals(RESTORED)) {
      return Optional.empty();
    }
    JsonNode data = RecordJson.read(event.data());
    return Optional.of(
        new Restored(
            UUID.fromString(data.required("logIdentity").asText()),
            data.required("lastPosition").asLong(),
            data.required("appendIdsAfter").asLong()));
  }

  /** Whether the log was restored and no majority of its members has had it yet. */
  static boolean isIncomplete(LogReader reader) {
    return RESTORES.last(reader).isPresent();
  }

  /** The event that records a restore. */
  static NewEvent event(Restored restored) {
    return event(
        RESTORED,
        RecordJson.object()
            .put("logIdentity", restored.logIdentity().toString())
            .put("lastPosition", restored.lastPosition())
            .put("appendIdsAfter", restored.appendIdsAfter()));
  }

  /** The command that records that a majority has the log. */
  static Command completed(LogReader reader, Instant now) {
    NewEvent event = event(COMPLETED, RecordJson.object());
    return Stamps.append(RESTORES.fenced(RESTORES.version(reader), List.of(event)), now).build();
  }

  private static NewEvent event(String type, JsonNode data) {
    return RESTORES
        .event(type)
        .setContentType(RecordJson.CONTENT_TYPE)
        .setData(RecordJson.bytes(data))
        .build();
  }
}
