package io.varve.client.internal.json;

import io.varve.client.Index;
import io.varve.client.IndexStatus;
import java.util.Locale;
import tools.jackson.core.JsonGenerator;

/** The JSON form of field indexes, shared by the command line and the gateway. */
public final class IndexJson {
  private IndexJson() {}

  /** Writes an index's definition and progress into the current object. */
  public static void writeFields(JsonGenerator out, IndexStatus status) {
    out.writeStringProperty("name", status.name());
    out.writeArrayPropertyStart("fields");
    for (Index.Field field : status.definition().fields()) {
      out.writeStartObject();
      switch (field.place()) {
        case DATA -> out.writeStringProperty("data", field.pointer());
        case METADATA -> out.writeStringProperty("metadata", field.pointer());
        case EVENT_ID -> out.writeBooleanProperty("id", true);
      }
      Json.labels(out, "types", field.types());
      out.writeEndObject();
    }
    out.writeEndArray();
    out.writeBooleanProperty("ignoreCase", status.definition().ignoreCase());
    out.writeStringProperty("state", status.state().name().toLowerCase(Locale.ROOT));
    out.writeNumberProperty("remainingPositions", status.remainingPositions());
    out.writeNumberProperty("totalPositions", status.totalPositions());
    out.writeNumberProperty("indexedEvents", status.indexedEvents());
    out.writeNumberProperty("unindexableEvents", status.unindexableEvents());
    out.writeArrayPropertyStart("unindexablePositions");
    for (long position : status.unindexablePositions()) {
      out.writeNumber(position);
    }
    out.writeEndArray();
    out.writeNumberProperty("newestExpired", status.newestExpired());
  }
}
