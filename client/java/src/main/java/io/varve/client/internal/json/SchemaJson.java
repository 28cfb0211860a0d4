package io.varve.client.internal.json;

import com.fasterxml.jackson.core.JsonGenerator;
import io.varve.client.RegisteredSchema;
import io.varve.client.SchemaCheck;
import io.varve.client.SchemaViolation;
import java.io.IOException;

/** Schemas and their checks as the command line and the gateway write them. */
public final class SchemaJson {

  private SchemaJson() {}

  /** The fields of a registered schema. */
  public static void writeFields(JsonGenerator out, RegisteredSchema registered)
      throws IOException {
    out.writeStringField("type", registered.schema().type());
    out.writeNumberField("generation", registered.schema().generation());
    out.writeStringField(registered.isPrefix() ? "logPrefix" : "log", registered.logs());
    out.writeFieldName("schema");
    out.writeRawValue(registered.schema().definition());
  }

  /** The fields of a check's result. */
  public static void writeFields(JsonGenerator out, SchemaCheck check) throws IOException {
    out.writeNumberField("checked", check.checked());
    out.writeNumberField("invalid", check.invalid());
    out.writeNumberField("withoutSchema", check.withoutSchema());
    out.writeArrayFieldStart("examples");
    for (SchemaCheck.InvalidEvent event : check.examples()) {
      out.writeStartObject();
      out.writeNumberField("position", event.position());
      out.writeStringField("source", event.source());
      out.writeStringField("type", event.type());
      writeFields(out, event.violation());
      out.writeStringField("detail", event.violation().detail());
      out.writeEndObject();
    }
    out.writeEndArray();
    if (check.nextAfter().isPresent()) {
      out.writeNumberField("nextAfter", check.nextAfter().getAsLong());
    }
  }

  /** The pointer and the rule of a violation. */
  public static void writeFields(JsonGenerator out, SchemaViolation violation) throws IOException {
    out.writeStringField("pointer", violation.pointer());
    out.writeStringField("rule", violation.rule());
  }
}
