package io.varve.node.removal;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.Origin;
import io.varve.sources.OwnSource;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * An event of {@link OwnSource#ERASURES}: what a purge must reach, and a restore must repeat. It
 * names no source, as readers of the default log may not know those of another.
 *
 * @param dropped whether the whole log is gone
 * @param events when each erased position was recorded: after a restore, another event may have it
 * @param sources by the {@linkplain #digest digest} of a source, up to which position its events
 *     are meant, which had expired
 * @param recordedUpTo no event that was recorded later is meant by {@code sources}
 * @param origins the buffers that sent erased events, each with the highest of their numbers as its
 *     first
 */
public record ErasureRecord(
    String log,
    boolean dropped,
    SortedMap<Long, Long> events,
    Map<String, Long> sources,
    long recordedUpTo,
    List<Origin> origins) {
  private static final String ERASED = "EventsErased";
  private static final String DROPPED = "LogDropped";
  private static final ObjectMapper JSON = new ObjectMapper();

  /** The event that records a drop. */
  public static NewEvent ofDrop(String log) {
    return new ErasureRecord(log, true, new TreeMap<>(), Map.of(), 0, List.of()).event();
  }

  /** The event that asks all nodes to purge their files. */
  public static NewEvent purgeRequest() {
    return NewEvent.newBuilder().setSource(OwnSource.PURGES.source()).setType("PurgeAsked").build();
  }

  /** Reads one; empty if it is of somebody who wrote to the source before it was the cluster's. */
  public static Optional<ErasureRecord> parse(String type, ByteString data) {
    if (!type.equals(ERASED) && !type.equals(DROPPED)) {
      return Optional.empty();
    }
    try {
      JsonNode json = JSON.readTree(data.newInput());
      SortedMap<Long, Long> events = new TreeMap<>();
      json.path("events")
          .properties()
          .forEach(one -> events.put(Long.valueOf(one.getKey()), one.getValue().asLong()));
      Map<String, Long> sources = new TreeMap<>();
      json.path("sources")
          .properties()
          .forEach(one -> sources.put(one.getKey(), one.getValue().asLong()));
      List<Origin> origins = new ArrayList<>();
      json.path("origins")
          .forEach(
              one ->
                  origins.add(
                      Origin.newBuilder()
                          .setClientId(one.path(0).asText())
                          .setBufferId(one.path(1).asText())
                          .setFirstSequence(one.path(2).asLong())
                          .build()));
      return Optional.of(
          new ErasureRecord(
              json.required("log").asText(),
              type.equals(DROPPED),
              events,
              sources,
              json.path("recordedUpTo").asLong(),
              origins));
    } catch (IOException | IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  static String digest(String log, String source) {
    return Hashing.sha256().hashString(log + " " + source, StandardCharsets.UTF_8).toString();
  }

  NewEvent event() {
    ObjectNode json = JSON.createObjectNode().put("log", log);
    if (!events.isEmpty()) {
      json.putPOJO("events", events);
    }
    if (!sources.isEmpty()) {
      json.putPOJO("sources", sources).put("recordedUpTo", recordedUpTo);
    }
    origins.forEach(
        one ->
            json.withArrayProperty("origins")
                .addArray()
                .add(one.getClientId())
                .add(one.getBufferId())
                .add(one.getFirstSequence()));
    return NewEvent.newBuilder()
        .setSource(OwnSource.ERASURES.source())
        .setType(dropped ? DROPPED : ERASED)
        .setData(ByteString.copyFromUtf8(json.toString()))
        .build();
  }
}
