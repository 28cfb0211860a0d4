package io.varve.node.records;

import com.google.protobuf.ByteString;
import io.varve.node.disk.NodeIdentity;
import io.varve.node.records.SystemRecords.OnMalformed;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.v1.NewEvent;
import io.varve.sources.SystemSource;
import io.varve.statemachine.LogReader;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * A log's restore history in {@link SystemSource#RESTORES}: one event for each restore, and one
 * when a majority of the new members has the restored log.
 */
public final class RestoreRecords {

  private static final String RESTORED = "LogRestored";
  private static final String COMPLETED = "RestoreCompleted";

  private static final SystemRecords<Restored> RESTORES =
      new SystemRecords<>(SystemSource.RESTORES.source(), OnMalformed.SKIP, RestoreRecords::decode);

  private static final SystemRecords<UUID> LINEAGES =
      new SystemRecords<>(
          SystemSource.RESTORES.source(), OnMalformed.SKIP, RestoreRecords::decodeLineage);

  private RestoreRecords() {}

  /**
   * A restore, at which the log's identity changed.
   *
   * @param logIdentity the previous identity
   * @param lastPosition the last restored position; the old log may have had more
   * @param appendIdsAfter append ids at or below this position are no longer known
   * @param isCut the operator chose that position, so the later events are unwanted
   */
  public record Restored(UUID logIdentity, long lastPosition, long appendIdsAfter, boolean isCut) {}

  /**
   * The restore that ended a former identity. Its record may have been cut, or be newer than a
   * later restore's backup. The newest restore then stands for it.
   */
  public static Optional<Restored> of(LogReader reader, UUID formerIdentity) {
    List<Restored> restores = read(reader);
    return restores.stream()
        .filter(restore -> restore.logIdentity().equals(formerIdentity))
        .findFirst()
        .or(() -> restores.stream().reduce((older, newer) -> newer));
  }

  /** Returns all restores in order, skipping other events in the source. */
  public static List<Restored> read(LogReader reader) {
    List<Restored> restores = new ArrayList<>();
    RESTORES.forEachAfter(reader, 0, restores::add);
    return List.copyOf(restores);
  }

  /** Decodes an event of this source that was read elsewhere; empty if it records no restore. */
  public static Optional<Restored> restored(String type, ByteString payload) {
    return RESTORES.decode(type, "", payload);
  }

  private static Optional<Restored> decode(RawRecord event) {
    if (!event.type().equals(RESTORED)) {
      return Optional.empty();
    }
    JsonNode data = RecordJson.read(event.data());
    return Optional.of(
        new Restored(
            UUID.fromString(data.required("logIdentity").asString()),
            data.required("lastPosition").asLong(),
            data.required("appendIdsAfter").asLong(),
            data.path("cut").asBoolean(false)));
  }

  /**
   * The first identity that a log ever had. Restores and moves keep it, and an exact copy shares it
   * with its original.
   */
  public static UUID lineage(LogReader log) {
    Optional<UUID> recorded =
        LINEAGES.version(log) == 0 ? Optional.empty() : LINEAGES.firstAfter(log, 0);
    return recorded.orElseGet(() -> NodeIdentity.uuid(log.logIdentity()));
  }

  private static Optional<UUID> decodeLineage(RawRecord event) {
    if (!event.type().equals(RESTORED)) {
      return Optional.empty();
    }
    JsonNode data = RecordJson.read(event.data());
    return Optional.of(
        UUID.fromString(data.required(data.has("lineage") ? "lineage" : "logIdentity").asString()));
  }

  /** Whether the log was restored but has not yet reached a majority of the members. */
  public static boolean isIncomplete(LogReader reader) {
    return RESTORES.last(reader).isPresent();
  }

  /** Whether the default log's event at a position was restored, or written by a restore. */
  public static boolean isFromRestore(LogReader defaultLog, long position) {
    return isIncomplete(defaultLog)
        || position < defaultLog.newest(SystemSource.RESTORES.source()).lastPosition();
  }

  /**
   * The event that records a restore.
   *
   * @param lineage the log's {@link #lineage}, since the restore may cut the records that show it
   */
  public static NewEvent event(Restored restored, UUID lineage) {
    return event(RESTORED, dataOf(restored, lineage));
  }

  /** The event that records an exact copy of the log with the name {@code original}. */
  public static NewEvent eventOfCopy(Restored restored, UUID lineage, String original) {
    return event(RESTORED, dataOf(restored, lineage).put("copyOf", original));
  }

  private static ObjectNode dataOf(Restored restored, UUID lineage) {
    return RecordJson.object()
        .put("logIdentity", restored.logIdentity().toString())
        .put("lastPosition", restored.lastPosition())
        .put("appendIdsAfter", restored.appendIdsAfter())
        .put("cut", restored.isCut())
        .put("lineage", lineage.toString());
  }

  /** The command that records that a majority has the log. */
  public static Command completed(LogReader reader, Instant now) {
    NewEvent event = event(COMPLETED, RecordJson.object());
    return CommandFactory.append(RESTORES.fenced(RESTORES.version(reader), List.of(event)), now)
        .build();
  }

  private static NewEvent event(String type, JsonNode data) {
    return RESTORES
        .event(type)
        .setContentType(RecordJson.CONTENT_TYPE)
        .setData(RecordJson.bytes(data))
        .build();
  }
}
