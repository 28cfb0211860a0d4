package io.varve.connect;

import io.varve.client.Event;
import java.util.Base64;
import java.util.List;
import java.util.function.BiFunction;
import org.apache.kafka.connect.header.ConnectHeaders;
import org.apache.kafka.connect.header.Headers;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.JsonNodeFactory;

/** Maps the parts of an event beside its payload to a record's headers. */
final class RecordHeaders {
  /** Marks the records that are not the application's, so that transforms can skip them. */
  static final String CONTROL = "varve_control";

  /** The value is empty text if the event lacks it. */
  private record Field(String name, BiFunction<Event, LogOffset, String> value) {}

  private static final List<Field> ALL =
      List.of(
          new Field("ce_specversion", (event, at) -> "1.0"),
          new Field("ce_id", (event, at) -> at.eventId()),
          new Field("ce_source", (event, at) -> "/varve/logs/" + at.log()),
          new Field("ce_type", (event, at) -> event.type()),
          new Field("ce_subject", (event, at) -> event.source()),
          new Field("ce_time", (event, at) -> timeOf(event)),
          new Field("content-type", (event, at) -> event.contentType()),
          new Field(CONTROL, (event, at) -> isControl(event) ? "true" : ""),
          new Field("varve_log", (event, at) -> at.log()),
          new Field("varve_identity", (event, at) -> at.identity().orElseThrow().toString()),
          new Field("varve_position", (event, at) -> Long.toString(event.position())),
          new Field("varve_version", (event, at) -> Long.toString(event.version())),
          new Field(
              "varve_recorded",
              (event, at) -> event.occurred().isPresent() ? event.recorded().toString() : ""),
          new Field("varve_id", (event, at) -> event.id()),
          new Field("varve_source_type", (event, at) -> event.sourceType()),
          new Field("varve_stream_type", (event, at) -> event.streamType()),
          new Field("varve_stream_id", (event, at) -> event.streamId()),
          new Field("varve_key", (event, at) -> event.key()),
          new Field("varve_tombstone", (event, at) -> event.tombstone() ? "true" : ""),
          new Field("varve_client_id", (event, at) -> event.clientId()),
          new Field("varve_buffer_id", (event, at) -> event.bufferId()),
          new Field(
              "varve_client_sequence",
              (event, at) ->
                  event.clientSequence() == 0 ? "" : Long.toString(event.clientSequence())),
          new Field("varve_tags", (event, at) -> tagsOf(event)),
          new Field(
              "varve_metadata",
              (event, at) ->
                  event.metadata().isEmpty()
                      ? ""
                      : PayloadFormat.textOf(event.metadata()).orElse("")),
          new Field("varve_metadata_base64", (event, at) -> binaryMetadataOf(event)));

  static final List<String> NAMES = ALL.stream().map(Field::name).toList();

  private final List<Field> selected;

  /** Selects headers by name; {@code *} selects all. */
  RecordHeaders(List<String> names) {
    selected =
        ALL.stream().filter(field -> names.contains("*") || names.contains(field.name())).toList();
  }

  static boolean isControl(Event event) {
    return event.isErasureNotice() || event.isMissing();
  }

  /** A control record has all headers, because consumers must be able to act on it. */
  Headers of(Event event, LogOffset offset) {
    Headers headers = new ConnectHeaders();
    for (Field field : isControl(event) ? ALL : selected) {
      String value = field.value().apply(event, offset);
      if (!value.isEmpty()) {
        headers.addString(field.name(), value);
      }
    }
    return headers;
  }

  private static String timeOf(Event event) {
    return event.isMissing() ? "" : event.occurred().orElse(event.recorded()).toString();
  }

  private static String tagsOf(Event event) {
    ArrayNode tags = JsonNodeFactory.instance.arrayNode();
    event.tags().forEach(tags::add);
    return tags.isEmpty() ? "" : tags.toString();
  }

  private static String binaryMetadataOf(Event event) {
    return event.metadata().isEmpty() || PayloadFormat.textOf(event.metadata()).isPresent()
        ? ""
        : Base64.getEncoder().encodeToString(event.metadata().toByteArray());
  }
}
