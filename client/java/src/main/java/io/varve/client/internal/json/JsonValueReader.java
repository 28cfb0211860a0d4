package io.varve.client.internal.json;

import java.io.IOException;
import java.io.Reader;
import java.io.Writer;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.exc.JacksonIOException;

/**
 * Streams JSON values from an array or a plain sequence, using little memory for input of any
 * length. Not thread-safe.
 */
public final class JsonValueReader {

  private final JsonParser in;

  /** Begins before the first value. */
  public JsonValueReader(Reader text) {
    in = Json.MAPPER.createParser(text);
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
          || (token == JsonToken.START_ARRAY && in.streamReadContext().getParent().inRoot())) {
        token = in.nextToken();
      }
      return token != null;
    } catch (JacksonIOException e) {
      throw e.getCause();
    } catch (JacksonException e) {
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
    try (JsonGenerator out = Json.generator(to)) {
      Json.copyValue(in, out);
    } catch (JacksonIOException e) {
      throw e.getCause();
    } catch (JacksonException e) {
      throw new JsonSyntaxException(Json.mistake(e));
    }
  }
}
