package io.varve.cli.transfer.formats;

import io.varve.text.SavedText;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads events from a file in any {@link Format}, with optional gzip compression and byte-order
 * mark.
 *
 * @param format the format; empty = auto-detect
 * @param encoding the encoding if there is no byte-order mark
 * @param layout a table's column names, null marker and first line
 * @param columns maps columns to event fields
 * @param recordedAsOccurred whether a missing occurred time defaults to the recorded time
 */
public record EventFile(
    Optional<Format> format,
    Charset encoding,
    Layout layout,
    Columns columns,
    boolean recordedAsOccurred) {

  /** Maximum bytes examined to detect the format. */
  private static final int BEGINNING_BYTES = 64 << 10;

  /** Excel's separator declaration. */
  private static final Pattern SEPARATOR_LINE =
      Pattern.compile("\\s*\"?sep=(.)\"?\\s*?\\n", Pattern.CASE_INSENSITIVE);

  /**
   * Decompresses the stream if it is gzipped.
   *
   * @throws FileFormatException if it uses another compression format
   */
  public static InputStream unpack(InputStream file) throws IOException {
    return CompressionFormat.unpack(file);
  }

  /**
   * Opens a file's entries.
   *
   * @param file the content, optionally gzipped; not closed
   * @param name the file name, as a format hint; may be empty
   * @param onMapping gets a table's mapping, and for JSON rows again when new fields appear
   * @throws FileFormatException if the file cannot be read with these settings
   */
  public Entries open(InputStream file, String name, Consumer<ColumnMapping> onMapping)
      throws IOException {
    BufferedInputStream text =
        new BufferedInputStream(SavedText.utf8(unpack(file), encoding), BEGINNING_BYTES);
    int skipped = layout.skipLines().orElse(0);
    Title.skip(text, skipped);
    String beginning = beginning(text);
    JsonEvents events =
        new JsonEvents(
            columns,
            recordedAsOccurred,
            format.isPresent() && format.get() != Format.TEXT,
            onMapping);
    if (beginning.isBlank()) {
      return new JsonLines(text, events, false);
    }
    Format found = format.isPresent() ? format.get() : Format.of(name, beginning);
    if (format.isEmpty() && found == Format.JSONL && !title(text).isEmpty()) {
      found = Format.CSV;
    }
    boolean table =
        found == Format.CSV
            || found == Format.TSV
            || (found == Format.TEXT
                && !(layout.names().isEmpty() && Cell.of(beginning).isBracketed()));
    if (table) {
      Rows rows = rows(text, beginning, found, skipped, onMapping);
      onMapping.accept(rows.mapping());
      return rows;
    }
    if (!layout.equals(Layout.NONE)) {
      throw new FileFormatException(
          "--skip-lines, --columns and --null are for tables, and this is JSON: pass --format csv"
              + " if it is a table");
    }
    return switch (found) {
      case JSONL -> new JsonLines(text, events, format.isEmpty());
      case TEXT -> new JsonValues(EscapedRows.unescaping(LenientUtf8.reader(text)), events);
      default -> new JsonValues(LenientUtf8.reader(text), events);
    };
  }

  private Rows rows(
      BufferedInputStream text,
      String beginning,
      Format found,
      int skipped,
      Consumer<ColumnMapping> onMapping)
      throws IOException {
    if (recordedAsOccurred) {
      throw new FileFormatException(
          "this is a table: use --time to name the column with the occurred time");
    }
    if (found == Format.TEXT) {
      boolean windows = beginning.indexOf("\r\n") + 1 == beginning.indexOf('\n');
      return new Rows(
          new EscapedRows(text, windows, skipped),
          layout,
          columns,
          new Numbers(false, onMapping),
          false);
    }
    Matcher separatorLine = SEPARATOR_LINE.matcher(beginning);
    boolean declared = separatorLine.lookingAt();
    int declaration = declared ? (int) separatorLine.group().lines().count() : 0;
    Title.skip(text, declaration);
    List<String> title = title(text);
    Title.skip(text, title.size());
    int above = skipped + declaration + title.size();
    if (!title.isEmpty()) {
      onMapping.accept(
          ColumnMapping.warning(
              "line "
                  + (above + 1)
                  + " is the header; skipped "
                  + EntryException.quote(String.join(" ", title).strip())
                  + " above it. --skip-lines overrides that"));
    }
    String header =
        (title.isEmpty() ? beginning : beginning(text))
            .stripLeading()
            .lines()
            .findFirst()
            .orElse("");
    char detected = found == Format.TSV ? '\t' : Separator.in(header).orElse(',');
    char separator = declared ? separatorLine.group(1).charAt(0) : detected;
    if (layout.detectsHeader()
        && Collections.frequency(Separator.split(header, separator), "") > 1) {
      onMapping.accept(
          ColumnMapping.warning(
              "the header "
                  + EntryException.quote(header)
                  + " has unnamed columns. If it is a title, pass --skip-lines"));
    }
    return new Rows(
        new QuotedRows(text, separator, above),
        layout,
        columns,
        new Numbers(separator == ';', onMapping),
        !declared && format.isEmpty() && separator == '\t');
  }

  private List<String> title(BufferedInputStream text) throws IOException {
    List<String> lines = layout.detectsHeader() ? Title.find(text, columns) : List.of();
    // The parser skips empty lines by itself.
    return lines.stream().allMatch(String::isEmpty) ? List.of() : lines;
  }

  /** Peeks at the first lines, without blocking for further input. */
  private static String beginning(BufferedInputStream text) throws IOException {
    byte[] bytes = new byte[BEGINNING_BYTES];
    int count = 0;
    text.mark(BEGINNING_BYTES);
    while (count < bytes.length) {
      int more = text.read(bytes, count, bytes.length - count);
      if (more < 0) {
        break;
      }
      count += more;
      if (new String(bytes, 0, count, StandardCharsets.UTF_8).strip().contains("\n")) {
        break;
      }
    }
    text.reset();
    return new String(bytes, 0, count, StandardCharsets.UTF_8);
  }
}
