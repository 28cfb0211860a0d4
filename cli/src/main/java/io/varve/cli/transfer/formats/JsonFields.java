package io.varve.cli.transfer.formats;

import io.varve.client.internal.json.Json;
import io.varve.client.internal.json.JsonSyntaxException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/** Parses JSON one level deep, preserving the exact text of numbers. */
final class JsonFields {

  private JsonFields() {}

  /**
   * The fields of an object, in their order.
   *
   * @throws EntryException if the text is not one object
   */
  static Map<String, Cell> of(String json) {
    Map<String, Cell> fields = new LinkedHashMap<>();
    parse(
        json,
        JsonToken.START_OBJECT,
        (name, value) -> {
          if (fields.put(name, value) != null) {
            throw new EntryException("duplicate field '" + name + "'");
          }
        });
    return fields;
  }

  /**
   * The elements of an array.
   *
   * @throws EntryException if the text is not one array
   */
  static List<Cell> elements(String json) {
    List<Cell> elements = new ArrayList<>();
    parse(json, JsonToken.START_ARRAY, (name, value) -> elements.add(value));
    return elements;
  }

  static boolean isJson(String text) {
    try (JsonParser in = Json.parser(text)) {
      return in.nextToken() != null && in.skipChildren().nextToken() == null;
    } catch (JacksonException notJson) {
      return false;
    }
  }

  /** Serializes the fields as one object. */
  static String write(Map<String, Cell> fields) {
    return Json.object(out -> {
      for (Map.Entry<String, Cell> field : fields.entrySet()) {
        out.writeName(field.getKey());
        out.writeRawValue(field.getValue().json());
      }
    });
  }

  private static void parse(String json, JsonToken start, BiConsumer<String, Cell> each) {
    try (JsonParser in = Json.parser(json)) {
      if (in.nextToken() != start) {
        throw new EntryException(
            "a JSON " + (start == JsonToken.START_OBJECT ? "object" : "array") + " is expected");
      }
      int count = 0;
      while (!in.nextValue().isStructEnd()) {
        if (++count > Header.MAX_COLUMNS) {
          throw new EntryException("it has more than " + Header.MAX_COLUMNS + " fields");
        }
        each.accept(in.currentName(), value(in, json));
      }
      if (in.nextToken() != null) {
        throw new EntryException("unexpected text after the event");
      }
    } catch (JacksonException e) {
      throw new EntryException(mistake(json, e));
    }
  }

  private static Cell value(JsonParser in, String json) {
    JsonToken token = in.currentToken();
    if (token.isStructStart()) {
      int begin = (int) in.currentTokenLocation().getCharOffset();
      int end = (int) in.skipChildren().currentTokenLocation().getCharOffset() + 1;
      return new Cell(Cell.Kind.JSON, json.substring(begin, end));
    }
    return token == JsonToken.VALUE_NULL
        ? Cell.ABSENT
        : new Cell(
            token == JsonToken.VALUE_STRING ? Cell.Kind.TEXT : Cell.Kind.JSON, in.getString());
  }

  /** Reparses to get a message consistent with other JSON syntax errors. */
  private static String mistake(String json, JacksonException e) {
    try {
      var _ = Json.compact(json);
      return String.valueOf(e.getMessage());
    } catch (JsonSyntaxException malformed) {
      return String.valueOf(malformed.getMessage());
    }
  }
}
