package io.varve.cli.transfer.formats;

import io.varve.client.NewEvent;
import io.varve.client.internal.json.Json;
import io.varve.client.internal.json.JsonSyntaxException;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Reads KurrentDB events from its HTTP API or Node.js client. Skips system streams and event types,
 * which begin with {@code $}.
 */
final class KurrentEvents implements ForeignEventFormat {
  @Override
  public String name() {
    return "KurrentDB events";
  }

  @Override
  public boolean recognises(Map<String, Cell> fields) {
    return isEvent(fields)
        || isResolved(fields)
        || (fields.containsKey("entries") && fields.containsKey("links"));
  }

  private static boolean isEvent(Map<String, Cell> fields) {
    return !fields.containsKey("source")
        && (fields.containsKey("streamId") || fields.containsKey("eventStreamId"))
        && ((fields.containsKey("eventType") && fields.containsKey("eventNumber"))
            || (fields.containsKey("type") && fields.containsKey("revision")));
  }

  /** The client wraps each event in an object that also holds its link. */
  private static boolean isResolved(Map<String, Cell> fields) {
    String event = fields.getOrDefault("event", Cell.ABSENT).text();
    return event.startsWith("{") && JsonFields.isJson(event) && isEvent(JsonFields.of(event));
  }

  @Override
  public Optional<NewEvent> read(Map<String, Cell> fields, JsonRows rows, Columns said) {
    if (isResolved(fields)) {
      // Skip linked events: they also appear in their own stream.
      return first(fields, "link").isAbsent()
          ? read(JsonFields.of(fields.get("event").text()), rows, said)
          : Optional.empty();
    }
    if (!isEvent(fields)) {
      throw EntryException.ambiguous(
          "this is a page of KurrentDB's feed, which has the newest event first: write its events oldest first, as jq -c '.entries | reverse | .[]' does");
    }
    fields.put("streamId", first(fields, "eventStreamId", "streamId"));
    fields.put("type", first(fields, "eventType", "type"));
    fields.put("id", fields.containsKey("eventId") ? fields.get("eventId") : first(fields, "id"));
    fields.put("created", first(fields, "created", "updated"));
    if (!(record(fields) instanceof ForeignRecord.Version)) {
      return Optional.empty();
    }
    if (first(fields, "isJson").text().equals("false")) {
      throw new EntryException(
          "its payload is not JSON, and this export format omits its bytes: convert it to Varve's"
              + " format, with dataBase64");
    }
    if (!fields.containsKey("data")) {
      throw EntryException.ambiguous("it has no field 'data': read the feed with ?embed=body");
    }
    return Optional.of(
        rows.labels(fields, said.withDefaults("streamId", "type", "created", "", "id"))
            .data(json(fields.get("data"), "data"))
            .metadata(json(first(fields, "metadata", "metaData"), "metadata"))
            .build());
  }

  @Override
  public Optional<ForeignRecord> foreign(Map<String, Cell> fields) {
    if (isResolved(fields) && first(fields, "link").isAbsent()) {
      return foreign(JsonFields.of(fields.get("event").text()));
    }
    return Optional.of(isEvent(fields) ? record(fields) : new ForeignRecord.Internal());
  }

  private static ForeignRecord record(Map<String, Cell> fields) {
    String stream = first(fields, "eventStreamId", "streamId").text();
    String type = first(fields, "eventType", "type").text();
    Cell listedIn = first(fields, "positionStreamId");
    if (!listedIn.isAbsent() && !listedIn.text().equals(stream)) {
      return new ForeignRecord.Internal();
    }
    if (type.equals("$streamDeleted")) {
      return new ForeignRecord.Retention(stream, Long.MAX_VALUE, 0, false);
    }
    if (type.equals("$metadata") && stream.startsWith("$$") && !stream.startsWith("$$$")) {
      boolean binary = first(fields, "isJson").text().equals("false");
      return retention(stream.substring(2), binary ? "" : first(fields, "data").text());
    }
    return stream.startsWith("$") || type.startsWith("$")
        ? new ForeignRecord.Internal()
        : ForeignEventFormat.version(stream, first(fields, "eventNumber", "revision").text());
  }

  private static ForeignRecord retention(String stream, String metadata) {
    try {
      Map<String, Cell> limits = JsonFields.of(metadata);
      return new ForeignRecord.Retention(
          stream,
          number(limits, "$tb"),
          number(limits, "$maxCount"),
          number(limits, "$maxAge") > 0);
    } catch (EntryException | NumberFormatException e) {
      throw EntryException.ambiguous(
          "the metadata of "
              + EntryException.quote(stream)
              + " is unreadable, and may delete events: export it as JSON");
    }
  }

  /** JavaScript rounds the largest long up, which the conversion undoes. */
  private static long number(Map<String, Cell> fields, String name) {
    Cell cell = first(fields, name);
    return cell.isAbsent() ? 0 : (long) Double.parseDouble(cell.text());
  }

  /** The HTTP API gives JSON within a string. */
  private static String json(Cell cell, String field) {
    try {
      return cell.text().isEmpty() ? "" : Json.compact(cell.text());
    } catch (JsonSyntaxException e) {
      throw new EntryException("field '" + field + "' must be JSON: " + e.getMessage());
    }
  }

  private static Cell first(Map<String, Cell> fields, String... names) {
    return Stream.of(names)
        .map(fields::get)
        .filter(cell -> cell != null && !cell.isAbsent())
        .findFirst()
        .orElse(Cell.ABSENT);
  }
}
