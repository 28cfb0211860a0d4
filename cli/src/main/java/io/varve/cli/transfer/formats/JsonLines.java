package io.varve.cli.transfer.formats;

import java.io.IOException;
import java.io.InputStream;
import java.io.StringReader;
import java.io.StringWriter;
import java.util.Optional;

/**
 * Reads JSON Lines; entry numbers are line numbers. Blank lines are empty entries, except that
 * trailing ones are ignored.
 */
final class JsonLines implements Entries {
  private final LineReader lines;
  private final JsonEvents events;
  private long given;
  private Optional<LineReader.Line> read = Optional.empty();

  /** True until the backslashes are known to be plain JSON escapes. */
  private boolean mayBeEscaped;

  JsonLines(InputStream utf8, JsonEvents events, boolean mayBeEscaped) {
    this.mayBeEscaped = mayBeEscaped;
    this.lines = new LineReader(utf8);
    this.events = events;
  }

  @Override
  public Optional<Entry> next() throws IOException {
    while (read.isEmpty()) {
      read = lines.next();
      if (read.isEmpty()) {
        return Optional.empty();
      }
      read = read.filter(line -> !line.mistake().isEmpty() || !line.text().isBlank());
    }
    given++;
    LineReader.Line line = read.get();
    if (given < line.number()) {
      return Optional.of(Entry.nothing(given, place(given)));
    }
    read = Optional.empty();
    refuseIfEscaped(line);
    return Optional.of(
        new Entry(given, place(given), line.text().length(), events.content(() -> text(line))));
  }

  @Override
  public String noun() {
    return "lines";
  }

  /**
   * PostgreSQL's COPY and MySQL's batch mode double every backslash. The result is often valid
   * JSON, but a newline would be imported as a backslash and an n.
   */
  private void refuseIfEscaped(LineReader.Line line) throws IOException {
    String text = line.text();
    if (!mayBeEscaped || text.indexOf('\\') < 0) {
      return;
    }
    boolean valid = JsonFields.isJson(text);
    if (valid && (JsonEvents.isExported(text) || text.replace("\\\\", "").indexOf('\\') >= 0)) {
      mayBeEscaped = false;
      return;
    }
    StringWriter unescaped = new StringWriter();
    EscapedRows.unescaping(new StringReader(text)).transferTo(unescaped);
    if (text.contains("\\\\") && JsonFields.isJson(unescaped.toString())) {
      throw new FileFormatException(
          place(line.number())
              + " has doubled backslashes: pass --format text if PostgreSQL's COPY or MySQL wrote"
              + " the file, or --format jsonl to keep them");
    }
    mayBeEscaped = !valid;
  }

  private static String place(long number) {
    return "line " + number;
  }

  private static String text(LineReader.Line line) {
    if (!line.mistake().isEmpty()) {
      throw new EntryException(line.mistake());
    }
    if (line.text().indexOf('\0') >= 0) {
      throw new EntryException(
          "it contains NUL bytes and may be UTF-16: save the file as UTF-8, or try --encoding"
              + " UTF-16LE");
    }
    return line.text();
  }
}
