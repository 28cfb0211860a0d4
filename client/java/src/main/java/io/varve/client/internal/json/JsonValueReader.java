package io.varve.client.internal.json;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.io.Reader;
import java.io.Writer;

/**
 * Streams JSON values from an array or a plain sequence, using little memory for input of any
 * length. Not thread-safe.
 */
public final class JsonValueReader {
  private static final JsonFactory JSON = new JsonFactory();

  private final JsonParser in;

  /**
   * Begins before the first value.
   *
   * @throws IOException if {@code text} cannot be read
   */
  public JsonValueReader(Reader text) throws IOException {
    in = JSON.createParser(text);
  }

  /**
   * Advances to the next value.
   *
   * @return whether there is one
   * @throws JsonSyntaxException if the input is malformed; the message gives the location
   * @throws IOException if reading fails
   */
  public boolean next() throws IOException {
    try {
      JsonToken token = in.nextToken();
      while (token == JsonToken.END_ARRAY
          || (token == JsonToken.START_ARRAY && in.getParsingContext().getParent().inRoot())) {
        token = in.nextToken();
      }
      return token != null;
    } catch (JsonProcessingException e) {
      throw new JsonSyntaxException(Json.mistake(e));
    }
  }

  /** The line that the value begins on, from 1. */
  public long line() {
    return in.currentTokenLocation().getLineNr();
  }

  /**
   * Writes the current value on one line; numbers keep their digits. Call it once per value.
   *
   * @throws JsonSyntaxException if the value is malformed; the message gives the location
   * @throws IOException if reading or writing fails
   */
  public void copyTo(Writer to) throws IOException {
    try (JsonGenerator out = JSON.createGenerator(to)) {
      Json.copyValue(in, out);
    } catch (JsonProcessingException e) {
      throw new JsonSyntaxException(Json.mistake(e));
    }
  }
}
