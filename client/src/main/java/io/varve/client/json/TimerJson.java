package io.varve.client.json;

import com.fasterxml.jackson.core.JsonGenerator;
import io.varve.client.PendingTimer;
import java.io.IOException;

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
}
