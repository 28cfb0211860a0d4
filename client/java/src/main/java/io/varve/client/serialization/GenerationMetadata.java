package io.varve.client.serialization;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import io.varve.client.Bytes;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Map;

/** Reads and writes the generation in an event's metadata. */
final class GenerationMetadata {

  private static final String FIELD = "eventGeneration";
  private static final JsonFactory JSON = new JsonFactory();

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
    try (JsonGenerator json = JSON.createGenerator(bytes)) {
      json.writeStartObject();
      if (generation != 1) {
        json.writeNumberField(FIELD, generation);
      }
      for (Map.Entry<String, String> entry : metadata.entrySet()) {
        json.writeStringField(entry.getKey(), entry.getValue());
      }
      json.writeEndObject();
    } catch (IOException cannotHappen) {
      throw new UncheckedIOException(cannotHappen);
    }
    return Bytes.wrap(bytes.toByteArray());
  }

  /** Returns 1 if the metadata has no generation or is not JSON. */
  static int read(Bytes metadata) {
    if (metadata.isEmpty()) {
      return 1;
    }
    try (JsonParser json = JSON.createParser(metadata.toByteArray())) {
      if (json.nextToken() != JsonToken.START_OBJECT) {
        return 1;
      }
      while (json.nextToken() == JsonToken.FIELD_NAME) {
        boolean found = json.currentName().equals(FIELD);
        JsonToken value = json.nextToken();
        if (found) {
          if (value != JsonToken.VALUE_NUMBER_INT
              || json.getNumberType() != JsonParser.NumberType.INT
              || json.getIntValue() < 1) {
            throw new IllegalArgumentException(
                "metadata '" + FIELD + "' is not a valid generation: " + json.getText());
          }
          return json.getIntValue();
        }
        json.skipChildren();
      }
      return 1;
    } catch (JsonProcessingException notJson) {
      return 1;
    } catch (IOException cannotHappen) {
      throw new UncheckedIOException(cannotHappen);
    }
  }
}
