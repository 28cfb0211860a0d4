package io.varve.node.schemas;

import com.google.protobuf.ByteString;
import io.varve.node.records.RecordJson;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/** Reads an event's generation from its metadata, as the Java client does. */
final class SchemaGenerations {

  /** Returned when the field is present but is not a valid generation. */
  static final int MALFORMED = 0;

  static final String FIELD = "eventGeneration";

  private SchemaGenerations() {}

  /** Returns 1 if the metadata is not a JSON object or lacks the field. */
  static int of(ByteString metadata) {
    if (metadata.isEmpty()) {
      return 1;
    }
    try (JsonParser json = RecordJson.MAPPER.createParser(metadata.toByteArray())) {
      return json.nextToken() == JsonToken.START_OBJECT ? inObject(json) : 1;
    } catch (JacksonException notJson) {
      return 1;
    }
  }

  private static int inObject(JsonParser json) {
    for (String name = json.nextName(); name != null; name = json.nextName()) {
      JsonToken value = json.nextToken();
      if (name.equals(FIELD)) {
        boolean fits =
            value == JsonToken.VALUE_NUMBER_INT
                && json.getNumberType() == JsonParser.NumberType.INT;
        return fits ? Math.max(MALFORMED, json.getIntValue()) : MALFORMED;
      }
      json.skipChildren();
    }
    return 1;
  }
}
