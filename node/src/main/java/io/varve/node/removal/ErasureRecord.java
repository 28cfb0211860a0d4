package io.varve.node.removal;

import com.google.common.collect.Sets;
import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.varve.node.records.RawRecord;
import io.varve.node.records.RecordJson;
import io.varve.node.records.RestoreRecords;
import io.varve.node.records.SystemRecords;
import io.varve.node.records.SystemRecords.OnMalformed;
import io.varve.proto.v1.ErasedFields;
import io.varve.proto.v1.Filter;
import io.varve.proto.v1.FilterItem;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.Origin;
import io.varve.proto.v1.RecordedEvent;
import io.varve.sources.SystemSource;
import io.varve.statemachine.EventCursor;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.expiry.RedactionPlan;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * An event in {@link SystemSource#ERASURES}: the data that a purge must remove and a restore must
 * erase again. It has no source names, which readers of the default log must not learn for other
 * logs.
 *
 * @param dropped whether the whole log was dropped
 * @param events the recorded time of each erased position, since a restore may reuse positions
 * @param sources by source {@linkplain #digest digest}, the position up to which the erasure covers
 *     already expired events
 * @param recordedUpTo {@code sources} covers no event recorded after this time
 * @param origins the buffers that sent erased events; the first sequence is the highest erased
 *     number, and the voids are all erased numbers
 * @param repeatReason the erasure's reason if it may have matched expired events that it could not
 *     identify; otherwise empty
 * @param newestOfKeys the erased positions that were the newest of their keys, in a log with
 *     expired events
 * @param restores by position, when the log's restores were recorded; only with {@code sources}
 * @param lineage the log's {@linkplain RestoreRecords#lineage lineage}; empty before version 0.5,
 *     and for a drop before 0.7
 * @param fields present if the events have lost only these
 */
public record ErasureRecord(
    String log,
    boolean dropped,
    SortedMap<Long, Long> events,
    Map<String, Long> sources,
    long recordedUpTo,
    List<Origin> origins,
    String repeatReason,
    List<Long> newestOfKeys,
    Map<Long, Long> restores,
    Optional<UUID> lineage,
    Optional<ErasedFields> fields) {

  /** The tag of a drop that a restore did not repeat. */
  public static final String SPARED = "spared";

  /** The tag with which a restore receives a drop from a fork of the restored history. */
  public static final String OTHER_BRANCH = "other-branch";

  /** The tag of the records that have a {@link #repeatReason}. */
  public static final String MAY_MATCH_EXPIRED = "may-match-expired";

  /**
   * The tag of those among them that a restore has replayed, without finding the expired events.
   */
  public static final String TO_REPEAT = "to-repeat";

  private static final String ERASED = "EventsErased";
  private static final String DROPPED = "LogDropped";

  private static final String COPY_DELETED = "LogCopyDeleted";

  /**
   * A field erasure nests its events and reason in this member. A restore by 0.8 or older then
   * lists it as an erasure to repeat, instead of erasing the whole events.
   */
  private static final String FIELDS = "fields";

  public static final SystemRecords<ErasureRecord> ALL =
      new SystemRecords<>(SystemSource.ERASURES.source(), OnMalformed.SKIP, ErasureRecord::decode);

  /** Omits deleted copies, and the records that {@linkplain #forImage arrived} with a log. */
  public static final SystemRecords<ErasureRecord> REQUESTED_HERE =
      new SystemRecords<>(
          SystemSource.ERASURES.source(),
          OnMalformed.SKIP,
          event ->
              event.key().isEmpty() && !event.type().equals(COPY_DELETED)
                  ? decode(event)
                  : Optional.empty());

  /** The event that records a drop. */
  public static NewEvent ofDrop(String log, Optional<UUID> lineage) {
    return new ErasureRecord(
            log,
            true,
            new TreeMap<>(),
            Map.of(),
            0,
            List.of(),
            "",
            List.of(),
            Map.of(),
            lineage,
            Optional.empty())
        .event();
  }

  /** A record that only lists erased events, and the buffers that sent them. */
  public static NewEvent ofEvents(String log, SortedMap<Long, Long> events, List<Origin> origins) {
    return ofEvents(log, events, origins, Optional.empty());
  }

  private static NewEvent ofEvents(
      String log,
      SortedMap<Long, Long> events,
      List<Origin> origins,
      Optional<ErasedFields> fields) {
    return new ErasureRecord(
            log,
            false,
            events,
            Map.of(),
            0,
            origins,
            "",
            List.of(),
            Map.of(),
            Optional.empty(),
            fields)
        .event();
  }

  /** Tags a drop or a move as {@link #OTHER_BRANCH}; returns other events unchanged. */
  public static RecordedEvent inOtherBranch(RecordedEvent event) {
    return event.getType().equals(DROPPED) || event.getSource().equals(SystemSource.MOVES.source())
        ? event.toBuilder().addTags(OTHER_BRANCH).build()
        : event;
  }

  /** The event that has a move's deleted copy purged. A restore erases nothing for it. */
  public static NewEvent ofDeletedCopy(String log) {
    return ofDrop(log, Optional.empty()).toBuilder().setType(COPY_DELETED).build();
  }

  /**
   * The record of erased events for the cluster that gets their log; empty for any other event. Its
   * key tells whether that cluster has it already.
   *
   * @param as the log's name there. No older backup has a new name, so the record then only keeps
   *     devices' numbers, and makes the leader check retries for erased data
   */
  public static Optional<NewEvent> forImage(StoredEvent event, String log, String as) {
    // Saves parsing the records of other logs while this one is sealed.
    if (!event.type().equals(ERASED)
        || !event.data().startsWith(ByteString.copyFromUtf8("{\"log\":\"" + log + "\""))) {
      return Optional.empty();
    }
    return ALL.decode(event)
        .map(record ->
            log.equals(as)
                ? record.event().toBuilder().clearTags().addAllTags(event.tags())
                : ofEvents(as, record.events, record.origins, record.fields).toBuilder())
        .map(copy ->
            copy.setKey(as + " " + Hashing.sha256().hashBytes(copy.getData().toByteArray()))
                .build());
  }

  private static Optional<ErasureRecord> decode(RawRecord event) {
    String type = event.type();
    if (!type.equals(ERASED) && !type.equals(DROPPED) && !type.equals(COPY_DELETED)) {
      return Optional.empty();
    }
    JsonNode json = RecordJson.read(event.data());
    Map<String, Long> sources = new TreeMap<>();
    json.path("sources")
        .properties()
        .forEach(one -> sources.put(one.getKey(), one.getValue().asLong()));
    List<Origin> origins = new ArrayList<>();
    json.path("origins").forEach(one -> origins.add(origin(one)));
    JsonNode erased = json.has(FIELDS) ? json.get(FIELDS) : json;
    return Optional.of(
        new ErasureRecord(
            json.required("log").asString(),
            type.equals(DROPPED),
            times(erased.path("events")),
            sources,
            json.path("recordedUpTo").asLong(0),
            origins,
            erased.path("repeatReason").asString(""),
            json.path("newestOfKeys").valueStream().map(JsonNode::asLong).toList(),
            times(json.path("restores")),
            Optional.ofNullable(json.get(lineageField(type.equals(DROPPED))))
                .map(id -> UUID.fromString(id.asString())),
            Optional.ofNullable(json.get(FIELDS)).map(ErasureRecord::fields)));
  }

  private static ErasedFields fields(JsonNode json) {
    ErasedFields.Builder fields = ErasedFields.newBuilder();
    json.path("data").forEach(pointer -> fields.addData(pointer.asString()));
    json.path("metadata").forEach(pointer -> fields.addMetadata(pointer.asString()));
    json.path("tagNames").forEach(name -> fields.addTagNames(name.asString()));
    return fields.build();
  }

  /** Before 0.7, "lineage" in a drop would make {@code log restore} refuse that log's copies. */
  private static String lineageField(boolean dropped) {
    return dropped ? "droppedLineage" : "lineage";
  }

  /** Records written by version 0.3 have only the highest sequence number. */
  private static Origin origin(JsonNode json) {
    Origin.Builder origin =
        Origin.newBuilder()
            .setClientId(json.path(0).asString(""))
            .setBufferId(json.path(1).asString(""))
            .setFirstSequence(json.path(2).asLong(0));
    json.path(3).forEach(number -> origin.addVoids(number.asLong()));
    return (json.has(3) ? origin : origin.addVoids(origin.getFirstSequence())).build();
  }

  /** Whether the erasure covers expired events, whose deleted rows may be in any table. */
  public boolean coversExpired() {
    return !sources.isEmpty() || !repeatReason.isEmpty();
  }

  /** Identifies a source in the default log, whose readers may not know its name. */
  public static String digest(String log, String source) {
    return Hashing.sha256().hashString(log + " " + source, StandardCharsets.UTF_8).toString();
  }

  NewEvent event() {
    ObjectNode json = RecordJson.object().put("log", log);
    lineage.ifPresent(id -> json.put(lineageField(dropped), id.toString()));
    ObjectNode erased = json;
    if (fields.isPresent()) {
      erased =
          json.put("repeatReason", "an erasure of fields: restore with Varve 0.9 or newer")
              .putObject(FIELDS)
              .putPOJO("data", fields.get().getDataList())
              .putPOJO("metadata", fields.get().getMetadataList())
              .putPOJO("tagNames", fields.get().getTagNamesList());
    }
    if (!events.isEmpty()) {
      erased.putPOJO("events", events);
    }
    if (!restores.isEmpty()) {
      json.putPOJO("restores", restores);
    }
    if (!newestOfKeys.isEmpty()) {
      json.putPOJO("newestOfKeys", newestOfKeys);
    }
    if (!sources.isEmpty()) {
      json.putPOJO("sources", sources).put("recordedUpTo", recordedUpTo);
    }
    origins.forEach(one ->
        json.withArrayProperty("origins")
            .addArray()
            .add(one.getClientId())
            .add(one.getBufferId())
            .add(one.getFirstSequence())
            .addPOJO(one.getVoidsList()));
    NewEvent.Builder event = ALL.event(dropped ? DROPPED : ERASED);
    if (!repeatReason.isEmpty()) {
      erased.put("repeatReason", repeatReason);
      event.addTags(MAY_MATCH_EXPIRED);
    }
    return event.setData(RecordJson.bytes(json)).build();
  }

  /** Opens a cursor over the default log's erasure records that have a tag. */
  public static EventCursor tagged(LogReader defaultLog, String tag) {
    FilterItem.Builder item =
        FilterItem.newBuilder().setSource(SystemSource.ERASURES.source()).addTags(tag);
    return defaultLog.filter(
        Filter.newBuilder().addAnyOf(item).build(), 1, LogReader.Direction.FORWARD);
  }

  /**
   * Up to which position {@link #sources} can mean the events of a restored log. Its history and
   * the erasing log's fork at the first restore that only one of them has.
   */
  public long sharedUpTo(LogReader restored) {
    // Forks may each have created a log of this name.
    if (restores.isEmpty()
        && lineage.filter(id -> !id.equals(RestoreRecords.lineage(restored))).isPresent()) {
      return 0;
    }
    return Sets.symmetricDifference(restores.entrySet(), restoresOf(restored).entrySet()).stream()
        .mapToLong(restore -> restore.getKey() - 1)
        .reduce(restored.positionAt(recordedUpTo), Math::min);
  }

  /** Those of the positions whose events a log has, and not other events in their place. */
  public Stream<StoredEvent> eventsIn(LogReader log, Collection<Long> positions) {
    return positions.stream()
        .flatMap(position ->
            log.event(position) instanceof StoredEvent event
                    && Long.valueOf(event.recordedMicros()).equals(events.get(position))
                ? Stream.of(event)
                : Stream.empty());
  }

  /** Whether a log still has some of the erased events or values. */
  boolean isPendingIn(LogReader log) {
    Stream<StoredEvent> left = eventsIn(log, events.keySet()).filter(event -> !event.isErased());
    if (fields.isEmpty()) {
      return left.findAny().isPresent();
    }
    RedactionPlan plan =
        RedactionPlan.of(log, fields.get(), left.map(StoredEvent::position).toList());
    return !plan.changed().isEmpty() || !plan.refused().isEmpty();
  }

  static Map<Long, Long> restoresOf(LogReader log) {
    Map<Long, Long> times = new TreeMap<>();
    SystemRecords.raw(SystemSource.RESTORES)
        .forEachAfter(log, 0, restore -> times.put(restore.position(), restore.recordedMicros()));
    return times;
  }

  private static SortedMap<Long, Long> times(JsonNode byPosition) {
    SortedMap<Long, Long> times = new TreeMap<>();
    byPosition
        .properties()
        .forEach(one -> times.put(Long.valueOf(one.getKey()), one.getValue().asLong()));
    return times;
  }
}
