package io.varve.cli.entries;

import io.varve.client.NewEvent;
import io.varve.client.json.Json;
import io.varve.client.json.JsonSyntaxException;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Reads KurrentDB events from its HTTP API or Node.js client. Skips system streams and event types,
 * which begin with {@code $}. Not thread-safe.
 */
final class KurrentEvents implements ForeignEventFormat {
  private String lastStream = "";
  private long lastNumber;

  @Override
  public String name() {
    return "KurrentDB's events";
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
    String stream = fields.get("streamId").text();
    boolean linked =
        !first(fields, "positionStreamId").isAbsent()
            && !fields.get("positionStreamId").text().equals(stream);
    if (linked || stream.startsWith("$") || fields.get("type").text().startsWith("$")) {
      return Optional.empty();
    }
    requireOldestFirst(stream, first(fields, "eventNumber", "revision").text());
    if (first(fields, "isJson").text().equals("false")) {
      throw new EntryException(
          "its payload is not JSON, and this form of the event does not hold its bytes: write it as an event of Varve, with dataBase64");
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

  private void requireOldestFirst(String stream, String number) {
    if (!number.matches("\\d{1,18}")) {
      throw new EntryException("its number in its stream is " + EntryException.quote(number));
    }
    if (stream.equals(lastStream) && Long.parseLong(number) <= lastNumber) {
      throw EntryException.ambiguous(
          "event "
              + number
              + " of "
              + EntryException.quote(stream)
              + " follows event "
              + lastNumber
              + ": write the events once each, oldest first");
    }
    lastStream = stream;
    lastNumber = Long.parseLong(number);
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
