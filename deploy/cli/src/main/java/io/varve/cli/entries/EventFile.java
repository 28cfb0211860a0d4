package io.varve.cli.entries;

import io.varve.node.text.SavedText;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads events from what people have: packed with gzip or not, with or without a byte-order mark,
 * in the formats of {@link Format}.
 *
 * @param format how the file holds its entries; empty = as it seems to
 * @param encoding the encoding of text without a byte-order mark
 * @param layout what a table does not say of itself
 * @param columns which columns of a table make which part of an event
 * @param recordedAsOccurred whether an event that says when it was recorded, and not when it
 *     occurred, occurred then
 */
public record EventFile(
    Optional<Format> format,
    Charset encoding,
    Layout layout,
    Columns columns,
    boolean recordedAsOccurred) {

  /** A file's format shows within so many bytes. */
  private static final int BEGINNING_BYTES = 64 << 10;

  /** Excel's own way to say what separates cells. */
  private static final Pattern SEPARATOR_LINE =
      Pattern.compile("\\s*\"?sep=(.)\"?\\s*?\\n", Pattern.CASE_INSENSITIVE);

  /**
   * What the bytes of a file are before they are text: unpacked.
   *
   * @throws FileFormatException if they are packed with something else than gzip
   */
  public static InputStream unpack(InputStream file) throws IOException {
    return Packed.unpack(file);
  }

  /**
   * The entries of a file.
   *
   * @param file its bytes, packed or not; not closed
   * @param name its name, which may say what it is; empty = it has none
   * @throws FileFormatException if it is nothing that can be read so
   */
  public Entries open(InputStream file, String name) throws IOException {
    BufferedInputStream text =
        new BufferedInputStream(SavedText.utf8(unpack(file), encoding), BEGINNING_BYTES);
    String beginning = beginning(text);
    JsonEvents events =
        new JsonEvents(
            columns, recordedAsOccurred, format.isPresent() && format.get() != Format.TEXT);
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
      return rows(text, beginning, found);
    }
    if (!layout.equals(Layout.NONE)) {
      throw new FileFormatException(
          "--columns and --null are for tables, and this is JSON: say --format csv if it is a table");
    }
    return switch (found) {
      case JSONL -> new JsonLines(text, events, format.isEmpty());
      case TEXT -> new JsonValues(EscapedRows.unescaping(Decoded.reader(text)), events);
      default -> new JsonValues(Decoded.reader(text), events);
    };
  }

  private Rows rows(InputStream text, String beginning, Format found) throws IOException {
    if (recordedAsOccurred) {
      throw new FileFormatException(
          "this is a table: --time names the column that says when events occurred");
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

  /** The first lines, which are read again. Does not wait for more than that takes. */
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
