package io.varve.gateway.endpoints;

import io.varve.client.NewEvent;
import io.varve.client.internal.json.EventJson;
import io.varve.client.internal.json.JsonSyntaxException;
import io.varve.gateway.http.ProblemException;
import java.util.Set;

/**
 * Parses events in request bodies. A first pass checks the syntax and field names, with paths for
 * errors. {@link EventJson} then decodes the event's text, so that the format has one decoder.
 */
final class EventElements {

  /** The accepted event fields. Those that only the log can set are ignored. */
  private static final Set<String> FIELDS =
      Set.of(
          "source",
          "type",
          "sourceType",
          "streamType",
          "streamId",
          "tags",
          "key",
          "tombstone",
          "data",
          "dataBase64",
          "contentType",
          "metadata",
          "metadataBase64",
          "occurred",
          "id",
          "position",
          "version",
          "recorded",
          "clientId",
          "bufferId",
          "clientSeq");

  private EventElements() {}

  /** Skips the value of an event's field, or rejects an unknown field. */
  static void skipField(String path, String name, JsonReader value) {
    if (!FIELDS.contains(name)) {
      throw ProblemException.invalid(path + "." + name, "unknown field '" + name + "' in an event");
    }
    value.skip();
  }

  /**
   * Parses an event.
   *
   * @param path the event's path in the body, for error messages
   */
  static NewEvent read(String json, String path) {
    try {
      return EventJson.read(json);
    } catch (JsonSyntaxException e) {
      throw ProblemException.invalid(path, String.valueOf(e.getMessage()));
    }
  }
}
