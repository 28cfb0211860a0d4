package io.varve.node.restore;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.ByteString;
import io.varve.node.membership.RosterLog;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.Condition;
import io.varve.proto.v1.ExpectedVersion;
import io.varve.proto.v1.NewEvent;
import io.varve.sources.OwnSource;
import io.varve.statemachine.EventCursor;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.LogReader.Direction;
import io.varve.statemachine.StoredEvent;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * The restores that a log has behind it, as they stand in the source {@link #SOURCE}: an event when
 * one begins the log anew, and one when a majority of the new members has it.
 */
public final class RestoreLog {

  /** The source. */
  static final String SOURCE = OwnSource.RESTORES.source();

  private static final String RESTORED = "LogRestored";
  private static final String COMPLETED = "RestoreCompleted";
  private static final ObjectMapper JSON = new ObjectMapper();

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
    try (EventCursor events = reader.source(SOURCE, 1, Direction.FORWARD)) {
      for (Optional<StoredEvent> next = events.next(); next.isPresent(); next = events.next()) {
        restored(next.get().type(), next.get().data()).ifPresent(restores::add);
      }
    }
    return List.copyOf(restores);
  }

  /** The restore that an event of this source tells of, if it does. */
  public static Optional<Restored> restored(String type, ByteString payload) {
    if (!type.equals(RESTORED)) {
      return Optional.empty();
    }
    try {
      JsonNode data = JSON.readTree(payload.newInput());
      return Optional.of(
          new Restored(
              UUID.fromString(data.required("logIdentity").asText()),
              data.required("lastPosition").asLong(),
              data.required("appendIdsAfter").asLong()));
    } catch (IOException | IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  /** Whether the log was restored and no majority of its members has had it yet. */
  static boolean isIncomplete(LogReader reader) {
    try (EventCursor events = reader.source(SOURCE, Long.MAX_VALUE, Direction.BACKWARD)) {
      return events.next().filter(newest -> newest.type().equals(RESTORED)).isPresent();
    }
  }

  /** The event that begins a log anew. */
  static NewEvent event(Restored restored) {
    String data =
        JSON.createObjectNode()
            .put("logIdentity", restored.logIdentity().toString())
            .put("lastPosition", restored.lastPosition())
            .put("appendIdsAfter", restored.appendIdsAfter())
            .toString();
    return event(RESTORED, data);
  }

  /** The command that notes that a majority has the log. */
  static Command completed(LogReader reader, Instant now) {
    return RosterLog.command(
        Append.newBuilder()
            .addConditions(
                Condition.newBuilder()
                    .setExpectedVersion(
                        ExpectedVersion.newBuilder()
                            .setSource(SOURCE)
                            .setExactly(reader.version(SOURCE))))
            .addEvents(event(COMPLETED, "{}")),
        now);
  }

  private static NewEvent event(String type, String data) {
    return NewEvent.newBuilder()
        .setSource(SOURCE)
        .setType(type)
        .setContentType("application/json")
        .setData(ByteString.copyFromUtf8(data))
        .build();
  }
}
