package io.varve.client.internal.json;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import io.varve.client.NewEvent;
import io.varve.client.PendingTimer;
import io.varve.client.Timer;
import java.io.IOException;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The JSON form of a pending timer. */
public final class TimerJson {
  private TimerJson() {}

  public static void writeFields(JsonGenerator out, PendingTimer timer) throws IOException {
    out.writeStringField("source", timer.event().source());
    out.writeStringField("name", timer.name());
    out.writeStringField("due", Json.time(timer.due()));
    out.writeNumberField("position", timer.position());
    out.writeObjectFieldStart("event");
    EventJson.writeFields(out, timer.event(), false);
    out.writeEndObject();
  }

  /**
   * Parses what {@link #writeFields} writes, as a timer for the same due time.
   *
   * @throws JsonSyntaxException if the text is something else
   */
  public static Timer read(String json) throws IOException {
    Map<String, String> fields = new HashMap<>();
    try (JsonParser in = Json.FACTORY.createParser(json)) {
      for (boolean isObject = in.nextToken() == JsonToken.START_OBJECT;
          isObject && in.nextToken() == JsonToken.FIELD_NAME; ) {
        String name = in.currentName();
        if (in.nextToken() == JsonToken.START_OBJECT && name.equals("event")) {
          int start = (int) in.currentTokenLocation().getCharOffset();
          fields.put(
              name,
              json.substring(start, (int) in.skipChildren().currentLocation().getCharOffset()));
        } else if (in.currentToken() == JsonToken.VALUE_STRING) {
          fields.put(name, in.getText());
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
    } catch (JsonProcessingException e) {
      throw new JsonSyntaxException(Json.mistake(e));
    }
  }
}
