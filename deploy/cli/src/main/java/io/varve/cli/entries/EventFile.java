package io.varve.cli.entries;

import io.varve.text.SavedText;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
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
 * @param layout a table's column names and null marker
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
    boolean table =
        found == Format.CSV
            || found == Format.TSV
            || (found == Format.TEXT
                && !(layout.names().isEmpty() && Cell.of(beginning).isBracketed()));
    if (table) {
      Rows rows = rows(text, beginning, found);
      onMapping.accept(rows.mapping());
      return rows;
    }
    if (!layout.equals(Layout.NONE)) {
      throw new FileFormatException(
          "--columns and --null are for tables, and this is JSON: pass --format csv if it is a"
              + " table");
    }
    return switch (found) {
      case JSONL -> new JsonLines(text, events, format.isEmpty());
      case TEXT -> new JsonValues(EscapedRows.unescaping(LenientUtf8.reader(text)), events);
      default -> new JsonValues(LenientUtf8.reader(text), events);
    };
  }

  private Rows rows(InputStream text, String beginning, Format found) throws IOException {
    if (recordedAsOccurred) {
      throw new FileFormatException(
          "this is a table: use --time to name the column with the occurred time");
    }
    if (found == Format.TEXT) {
      boolean windows = beginning.indexOf("\r\n") + 1 == beginning.indexOf('\n');
      return new Rows(new EscapedRows(text, windows), layout, columns, false);
    }
    Matcher separatorLine = SEPARATOR_LINE.matcher(beginning);
    if (separatorLine.lookingAt()) {
      text.skipNBytes(separatorLine.group().getBytes(StandardCharsets.UTF_8).length);
      return new Rows(
          new QuotedRows(text, separatorLine.group(1).charAt(0), 1), layout, columns, false);
    }
    String header = beginning.stripLeading().lines().findFirst().orElse("");
    char separator = found == Format.TSV ? '\t' : Separator.in(header).orElse(',');
    return new Rows(
        new QuotedRows(text, separator, 0), layout, columns, format.isEmpty() && separator == '\t');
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
