package io.varve.client.internal.json;

import io.varve.client.RegisteredSchema;
import io.varve.client.SchemaCheck;
import io.varve.client.SchemaViolation;
import tools.jackson.core.JsonGenerator;

/** Schemas and their checks as the command line and the gateway write them. */
public final class SchemaJson {

  private SchemaJson() {}

  /** The fields of a registered schema. */
  public static void writeFields(JsonGenerator out, RegisteredSchema registered) {
    out.writeStringProperty("type", registered.schema().type());
    out.writeNumberProperty("generation", registered.schema().generation());
    out.writeStringProperty(registered.isPrefix() ? "logPrefix" : "log", registered.logs());
    out.writeName("schema");
    out.writeRawValue(registered.schema().definition());
  }

  /** The fields of a check's result. */
  public static void writeFields(JsonGenerator out, SchemaCheck check) {
    out.writeNumberProperty("checked", check.checked());
    out.writeNumberProperty("invalid", check.invalid());
    out.writeNumberProperty("withoutSchema", check.withoutSchema());
    out.writeArrayPropertyStart("examples");
    for (SchemaCheck.InvalidEvent event : check.examples()) {
      out.writeStartObject();
      out.writeNumberProperty("position", event.position());
      out.writeStringProperty("source", event.source());
      out.writeStringProperty("type", event.type());
      writeFields(out, event.violation());
      out.writeStringProperty("detail", event.violation().detail());
      out.writeEndObject();
    }
    out.writeEndArray();
    if (check.nextAfter().isPresent()) {
      out.writeNumberProperty("nextAfter", check.nextAfter().getAsLong());
    }
  }

  /** The pointer and the rule of a violation. */
  public static void writeFields(JsonGenerator out, SchemaViolation violation) {
    out.writeStringProperty("pointer", violation.pointer());
    out.writeStringProperty("rule", violation.rule());
  }
}
