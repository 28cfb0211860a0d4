package io.varve.cli.entries;

import java.io.IOException;
import java.io.InputStream;
import java.io.StringReader;
import java.io.StringWriter;
import java.util.Optional;

/**
 * JSON Lines: every line is an entry, and its number the line's. Blank lines hold nothing, and
 * those at the end are no entries.
 */
final class JsonLines implements Entries {
  private final LineReader lines;
  private final JsonEvents events;
  private long given;
  private Optional<LineReader.Line> read = Optional.empty();

  /** Whether it is not known yet that backslashes are JSON's own. */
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
   * PostgreSQL's COPY and MySQL's batch mode double every backslash, and what comes of it is often
   * JSON too: a line feed would land as a backslash and an n.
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
              + " has its backslashes doubled: say --format text if PostgreSQL's COPY or MySQL wrote the file, or --format jsonl if it is meant so");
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
          "it has zero bytes, as UTF-16 has: save the file as UTF-8, or try --encoding UTF-16LE");
    }
    return line.text();
  }
}
