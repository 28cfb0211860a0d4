package io.varve.cli.entries;

import java.io.IOException;
import java.io.InputStream;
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

  JsonLines(InputStream utf8, JsonEvents events) {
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
    return Optional.of(
        new Entry(given, place(given), line.text().length(), events.content(() -> text(line))));
  }

  @Override
  public String noun() {
    return "lines";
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
