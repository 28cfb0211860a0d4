package io.varve.gateway.endpoints;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonFactoryBuilder;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadFeature;
import io.varve.client.internal.json.Json;
import io.varve.gateway.http.Nesting;
import io.varve.gateway.http.ProblemException;
import io.varve.gateway.http.Query;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Optional;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A strict, single-pass parser for JSON bodies. Rejects duplicate fields, wrong value types and
 * unpaired surrogates, and names the offending path. Not thread-safe.
 */
final class JsonReader implements AutoCloseable {
  private static final JsonFactory STRICT =
      Nesting.bounded(new JsonFactoryBuilder())
          .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
          .build();

  private final String json;
  private final JsonParser in;

  /** Whether strings may hold unpaired surrogates, which in valid UTF-8 requires an escape. */
  private final boolean surrogates;

  private JsonReader(String json) throws IOException {
    this.json = json;
    this.in = STRICT.createParser(json);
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
    } catch (IOException e) {
      throw new UncheckedIOException(e);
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
      } else if (surrogates && (token == JsonToken.VALUE_STRING || token == JsonToken.FIELD_NAME)) {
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
  public void close() throws IOException {
    in.close();
  }

  private String text() {
    try {
      String text = in.getText();
      if (surrogates && Json.halfSurrogate(text, 0) >= 0) {
        throw ProblemException.invalid(
            "body", "a string is not valid Unicode: it contains an unpaired surrogate");
      }
      return text;
    } catch (JsonProcessingException e) {
      throw malformed(e);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void finish() {
    try {
      in.finishToken();
    } catch (JsonProcessingException e) {
      throw malformed(e);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private @Nullable JsonToken next() {
    try {
      JsonToken token = in.nextToken();
      if (token == null && !in.getParsingContext().inRoot()) {
        throw ProblemException.invalid("body", "unexpected end of JSON input");
      }
      return token;
    } catch (JsonProcessingException e) {
      throw malformed(e);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private ProblemException malformed(JsonProcessingException failure) {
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
