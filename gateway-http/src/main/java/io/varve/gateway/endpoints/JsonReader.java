package io.varve.gateway.endpoints;

import io.varve.client.internal.json.Json;
import io.varve.gateway.http.Nesting;
import io.varve.gateway.http.ProblemException;
import io.varve.gateway.http.Query;
import java.util.Optional;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/**
 * A strict, single-pass parser for JSON bodies. Rejects duplicate fields, wrong value types and
 * unpaired surrogates, and names the offending path. Not thread-safe.
 */
final class JsonReader implements AutoCloseable {

  private final String json;
  private final JsonParser in;

  /** Whether strings may hold unpaired surrogates, which in valid UTF-8 requires an escape. */
  private final boolean surrogates;

  private JsonReader(String json) {
    this.json = json;
    this.in = Json.STRICT.createParser(json);
    this.surrogates = json.contains("\\ud") || json.contains("\\uD");
  }

  /** Parses exactly one object, calling {@code field} at each field's value. */
  static void object(String json, FieldConsumer field) {
    try (JsonReader reader = new JsonReader(json)) {
      reader.next();
      reader.fields("body", field);
      if (reader.next() != null) {
        throw ProblemException.invalid("body", "unexpected content after the JSON object");
      }
    }
  }

  /** Reads the current object. */
  void fields(String path, FieldConsumer field) {
    if (in.currentToken() != JsonToken.START_OBJECT) {
      throw ProblemException.invalid(path, "'" + path + "' must be a JSON object");
    }
    while (next() != JsonToken.END_OBJECT) {
      String name = text();
      next();
      if (in.currentToken() == JsonToken.VALUE_NULL && !name.equals("data")) {
        throw ProblemException.invalid(name, "'" + name + "' must not be null: omit it instead");
      }
      field.at(name, this);
    }
  }

  /** Reads the current array, calling {@code element} at each element. */
  void array(String path, IntConsumer element) {
    if (in.currentToken() != JsonToken.START_ARRAY) {
      throw ProblemException.invalid(path, "'" + path + "' must be an array");
    }
    int index = 0;
    while (next() != JsonToken.END_ARRAY) {
      element.accept(index++);
    }
  }

  /** Returns the offset of the current value. */
  int begin() {
    return (int) in.currentTokenLocation().getCharOffset();
  }

  /** Returns the text from {@code begin} to the end of the last value read. */
  String since(int begin) {
    return json.substring(begin, (int) in.currentLocation().getCharOffset());
  }

  /** Skips the current value. */
  void skip() {
    int depth = 0;
    JsonToken token = in.currentToken();
    while (token != null) {
      if (token.isStructStart()) {
        depth++;
      } else if (token.isStructEnd()) {
        depth--;
      } else if (surrogates
          && (token == JsonToken.VALUE_STRING || token == JsonToken.PROPERTY_NAME)) {
        text();
      }
      if (depth == 0) {
        break;
      }
      token = next();
    }
    finish();
  }

  String text(String field) {
    if (in.currentToken() != JsonToken.VALUE_STRING) {
      throw ProblemException.invalid(field, "'" + field + "' must be a string");
    }
    return text();
  }

  long number(String field, long min, long max) {
    if (in.currentToken() != JsonToken.VALUE_NUMBER_INT) {
      throw ProblemException.invalid(field, "'" + field + "' must be a whole number");
    }
    return Query.number(field, text(), min, max);
  }

  /** Whether the current value is a string. */
  boolean atText() {
    return in.currentToken() == JsonToken.VALUE_STRING;
  }

  void requireTrue(String field) {
    if (in.currentToken() != JsonToken.VALUE_TRUE) {
      throw ProblemException.invalid(field, "'" + field + "' must be true or omitted");
    }
  }

  @Override
  public void close() {
    in.close();
  }

  private String text() {
    try {
      String text = in.getString();
      if (surrogates && Json.halfSurrogate(text, 0) >= 0) {
        throw ProblemException.invalid(
            "body", "a string is not valid Unicode: it contains an unpaired surrogate");
      }
      return text;
    } catch (JacksonException e) {
      throw malformed(e);
    }
  }

  private void finish() {
    try {
      in.finishToken();
    } catch (JacksonException e) {
      throw malformed(e);
    }
  }

  private @Nullable JsonToken next() {
    try {
      JsonToken token = in.nextToken();
      if (token == null && !in.streamReadContext().inRoot()) {
        throw ProblemException.invalid("body", "unexpected end of JSON input");
      }
      return token;
    } catch (JacksonException e) {
      throw malformed(e);
    }
  }

  private ProblemException malformed(JacksonException failure) {
    Optional<String> deep = Nesting.tooDeepAt(in);
    if (deep.isPresent()) {
      return ProblemException.invalid(deep.get(), Nesting.tooDeep(deep.get()));
    }
    String where =
        failure.getLocation() == null
            ? ""
            : " (line "
                + failure.getLocation().getLineNr()
                + ", column "
                + failure.getLocation().getColumnNr()
                + ")";
    return ProblemException.invalid(
        "body", "the body is not JSON: " + failure.getOriginalMessage() + where);
  }

  /** Called at a field's value, which it must consume. */
  @FunctionalInterface
  interface FieldConsumer {
    void at(String field, JsonReader value);
  }
}
