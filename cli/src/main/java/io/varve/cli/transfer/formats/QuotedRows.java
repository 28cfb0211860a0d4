package io.varve.cli.transfer.formats;

import java.io.IOException;
import java.io.InputStream;
import java.io.PushbackReader;
import java.io.Reader;
import java.util.List;
import java.util.Optional;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.exc.JacksonIOException;
import tools.jackson.dataformat.csv.CsvMapper;
import tools.jackson.dataformat.csv.CsvReadFeature;
import tools.jackson.dataformat.csv.CsvSchema;

/** Reads CSV and TSV, where cells that contain a separator or newline are double-quoted. */
final class QuotedRows implements TableRow.Reader {
  private static final CsvMapper CSV =
      CsvMapper.builder()
          .enable(CsvReadFeature.TRIM_SPACES, CsvReadFeature.SKIP_EMPTY_LINES)
          .build();

  /**
   * The parser trims all control characters, so it sees them as unpaired surrogates, which no
   * decoded text has.
   */
  private static final char MASK = Character.MIN_LOW_SURROGATE;

  /** The end-of-file mark of DOS programs: the last character, or a line of its own. */
  private static final char CONTROL_Z = '\032';

  private static final List<String> END_ROW = List.of(String.valueOf(CONTROL_Z));

  private final JsonParser in;
  private final int skippedLines;
  private long line;

  /** {@code skippedLines} is the number of lines already consumed. */
  QuotedRows(InputStream utf8, char separator, int skippedLines) {
    this.in =
        CSV.reader(CsvSchema.emptySchema().withColumnSeparator(separator))
            .createParser(masking(LenientUtf8.reader(utf8), separator));
    this.skippedLines = skippedLines;
  }

  @Override
  public Optional<TableRow> next() throws IOException {
    try {
      if (in.nextToken() == null) {
        return Optional.empty();
      }
      line = (long) in.currentLocation().getLineNr() + skippedLines;
      TableRow row = new TableRow(line);
      while (in.nextToken() == JsonToken.VALUE_STRING) {
        row.add(unmask(in.getString()));
      }
      return Optional.of(row.cells().equals(END_ROW) ? new TableRow(line) : row);
    } catch (JacksonIOException e) {
      throw e.getCause();
    } catch (JacksonException e) {
      throw new FileFormatException("line " + line + ": " + e.getOriginalMessage());
    }
  }

  private static Reader masking(Reader text, char separator) {
    return new PushbackReader(text) {
      @Override
      public int read(char[] into, int offset, int length) throws IOException {
        int count = super.read(into, offset, length);
        if (count > 0 && into[offset + count - 1] == CONTROL_Z) {
          int next = super.read();
          if (next < 0) {
            into[offset + count - 1] = '\n';
          } else {
            unread(next);
          }
        }
        for (int i = offset; i < offset + count; i++) {
          if (into[i] < ' ' && (into[i] < '\t' || into[i] > '\r') && into[i] != separator) {
            into[i] = (char) (into[i] + MASK);
          }
        }
        return count;
      }
    };
  }

  private static String unmask(String cell) {
    char[] text = cell.toCharArray();
    for (int i = 0; i < text.length; i++) {
      if (Character.isLowSurrogate(text[i])
          && (i == 0 || !Character.isHighSurrogate(text[i - 1]))) {
        text[i] = (char) (text[i] - MASK);
      }
    }
    return new String(text);
  }
}
