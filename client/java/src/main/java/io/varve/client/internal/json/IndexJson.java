package io.varve.client.internal.json;

import com.fasterxml.jackson.core.JsonGenerator;
import io.varve.client.Index;
import io.varve.client.IndexStatus;
import java.io.IOException;
import java.util.Locale;

/** The JSON form of field indexes, shared by the command line and the gateway. */
public final class IndexJson {
  private IndexJson() {}

  /** Writes an index's definition and progress into the current object. */
  public static void writeFields(JsonGenerator out, IndexStatus status) throws IOException {
    out.writeStringField("name", status.name());
    out.writeArrayFieldStart("fields");
    for (Index.Field field : status.definition().fields()) {
      out.writeStartObject();
      switch (field.place()) {
        case DATA -> out.writeStringField("data", field.pointer());
        case METADATA -> out.writeStringField("metadata", field.pointer());
        case EVENT_ID -> out.writeBooleanField("id", true);
      }
      Json.labels(out, "types", field.types());
      out.writeEndObject();
    }
    out.writeEndArray();
    out.writeBooleanField("ignoreCase", status.definition().ignoreCase());
    out.writeStringField("state", status.state().name().toLowerCase(Locale.ROOT));
    out.writeNumberField("remainingPositions", status.remainingPositions());
    out.writeNumberField("totalPositions", status.totalPositions());
    out.writeNumberField("indexedEvents", status.indexedEvents());
    out.writeNumberField("unindexableEvents", status.unindexableEvents());
    out.writeArrayFieldStart("unindexablePositions");
    for (long position : status.unindexablePositions()) {
      out.writeNumber(position);
    }
    out.writeEndArray();
    out.writeNumberField("newestExpired", status.newestExpired());
  }
}
