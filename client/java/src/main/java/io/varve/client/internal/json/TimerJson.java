package io.varve.client.internal.json;

import io.varve.client.NewEvent;
import io.varve.client.PendingTimer;
import io.varve.client.Timer;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/** The JSON form of a pending timer. */
public final class TimerJson {
  private TimerJson() {}

  public static void writeFields(JsonGenerator out, PendingTimer timer) {
    out.writeStringProperty("source", timer.event().source());
    out.writeStringProperty("name", timer.name());
    out.writeStringProperty("due", Json.time(timer.due()));
    out.writeNumberProperty("position", timer.position());
    out.writeObjectPropertyStart("event");
    EventJson.writeFields(out, timer.event(), false);
    out.writeEndObject();
  }

  /**
   * Parses what {@link #writeFields} writes, as a timer for the same due time.
   *
   * @throws JsonSyntaxException if the text is something else
   */
  public static Timer read(String json) {
    Map<String, String> fields = new HashMap<>();
    try (JsonParser in = Json.parser(json)) {
      for (boolean isObject = in.nextToken() == JsonToken.START_OBJECT;
          isObject && in.nextToken() == JsonToken.PROPERTY_NAME; ) {
        String name = in.currentName();
        if (in.nextToken() == JsonToken.START_OBJECT && name.equals("event")) {
          int start = (int) in.currentTokenLocation().getCharOffset();
          fields.put(
              name,
              json.substring(start, (int) in.skipChildren().currentLocation().getCharOffset()));
        } else if (in.currentToken() == JsonToken.VALUE_STRING) {
          fields.put(name, in.getString());
        }
        in.skipChildren();
      }
      if (!fields.keySet().containsAll(List.of("name", "due", "event"))) {
        throw new JsonSyntaxException(
            "a timer is an object with the strings 'name' and 'due', and an 'event'");
      }
      NewEvent event = EventJson.read(fields.get("event"));
      if (!fields.getOrDefault("source", event.source()).equals(event.source())) {
        throw new JsonSyntaxException("'source' differs from 'event.source'");
      }
      return Timer.at(Instant.parse(fields.get("due")), fields.get("name"), event);
    } catch (DateTimeParseException e) {
      throw new JsonSyntaxException("'due' is not an RFC 3339 time: " + e.getParsedString());
    } catch (JacksonException e) {
      throw new JsonSyntaxException(Json.mistake(e));
    }
  }
}
