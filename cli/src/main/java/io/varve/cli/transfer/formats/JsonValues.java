package io.varve.cli.transfer.formats;

import io.varve.client.internal.json.JsonSyntaxException;
import io.varve.client.internal.json.JsonValueReader;
import java.io.IOException;
import java.io.Reader;
import java.io.StringWriter;
import java.util.Optional;

/** Reads entries from a JSON array or from concatenated JSON values. */
final class JsonValues implements Entries {
  private final JsonValueReader values;
  private final JsonEvents events;
  private long number;

  JsonValues(Reader text, JsonEvents events) {
    this.values = new JsonValueReader(text);
    this.events = events;
  }

  @Override
  public Optional<Entry> next() throws IOException {
    try {
      return values.next() ? Optional.of(entry()) : Optional.empty();
    } catch (JsonSyntaxException e) {
      throw new FileFormatException("event " + (number + 1) + ": " + e.getMessage());
    }
  }

  @Override
  public String noun() {
    return "JSON values";
  }

  private Entry entry() throws IOException {
    String line = " (line " + values.line() + ")";
    Text text = new Text();
    values.copyTo(text);
    number++;
    return new Entry(
        number,
        "event " + number + line,
        text.getBuffer().length(),
        events.content(() -> {
          if (text.tooLong) {
            throw new EntryException("it is longer than " + LineReader.MAX_LINE_BYTES + " bytes");
          }
          return LenientUtf8.require(text.toString());
        }));
  }

  /** A buffer that discards input beyond the size limit. */
  private static final class Text extends StringWriter {
    private boolean tooLong;

    @Override
    public void write(char[] characters, int offset, int length) {
      tooLong |= getBuffer().length() + length > LineReader.MAX_LINE_BYTES;
      if (!tooLong) {
        super.write(characters, offset, length);
      }
    }

    @Override
    public void write(String text, int offset, int length) {
      tooLong |= getBuffer().length() + length > LineReader.MAX_LINE_BYTES;
      if (!tooLong) {
        super.write(text, offset, length);
      }
    }
  }
}
