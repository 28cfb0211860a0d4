package io.varve.client.serialization;

import io.varve.client.Bytes;
import io.varve.client.internal.json.Json;
import java.io.ByteArrayOutputStream;
import java.util.Map;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/** Reads and writes the generation in an event's metadata. */
final class GenerationMetadata {

  private static final String FIELD = "eventGeneration";

  private GenerationMetadata() {}

  /** Omits generation 1, so that most events need no metadata. */
  static Bytes write(int generation, Map<String, String> metadata) {
    if (metadata.containsKey(FIELD)) {
      throw new IllegalArgumentException("the metadata key '" + FIELD + "' is reserved");
    }
    if (generation == 1 && metadata.isEmpty()) {
      return Bytes.empty();
    }
    ByteArrayOutputStream bytes = new ByteArrayOutputStream(64);
    try (JsonGenerator json = Json.MAPPER.createGenerator(bytes)) {
      json.writeStartObject();
      if (generation != 1) {
        json.writeNumberProperty(FIELD, generation);
      }
      for (Map.Entry<String, String> entry : metadata.entrySet()) {
        json.writeStringProperty(entry.getKey(), entry.getValue());
      }
      json.writeEndObject();
    }
    return Bytes.wrap(bytes.toByteArray());
  }

  /** Returns 1 if the metadata has no generation or is not JSON. */
  static int read(Bytes metadata) {
    if (metadata.isEmpty()) {
      return 1;
    }
    try (JsonParser json = Json.parser(metadata.toByteArray())) {
      if (json.nextToken() != JsonToken.START_OBJECT) {
        return 1;
      }
      while (json.nextToken() == JsonToken.PROPERTY_NAME) {
        boolean found = json.currentName().equals(FIELD);
        JsonToken value = json.nextToken();
        if (found) {
          if (value != JsonToken.VALUE_NUMBER_INT
              || json.getNumberType() != JsonParser.NumberType.INT
              || json.getIntValue() < 1) {
            throw new IllegalArgumentException(
                "metadata '" + FIELD + "' is not a valid generation: " + json.getString());
          }
          return json.getIntValue();
        }
        json.skipChildren();
      }
      return 1;
    } catch (JacksonException notJson) {
      return 1;
    }
  }
}
