package io.varve.cli.entries;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.dataformat.csv.CsvFactory;
import com.fasterxml.jackson.dataformat.csv.CsvParser;
import com.fasterxml.jackson.dataformat.csv.CsvSchema;
import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;

/** Reads CSV and TSV, where cells that contain a separator or newline are double-quoted. */
final class QuotedRows implements TableRow.Reader {
  private static final CsvFactory CSV =
      CsvFactory.builder()
          .enable(CsvParser.Feature.TRIM_SPACES, CsvParser.Feature.SKIP_EMPTY_LINES)
          .build();

  private final CsvParser in;
  private final int skippedLines;
  private long line;

  /** {@code skippedLines} is the number of lines already consumed. */
  QuotedRows(InputStream utf8, char separator, int skippedLines) throws IOException {
    this.in = CSV.createParser(LenientUtf8.reader(utf8));
    this.in.setSchema(CsvSchema.emptySchema().withColumnSeparator(separator));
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
        row.add(in.getText());
      }
      return Optional.of(row);
    } catch (JsonProcessingException e) {
      throw new FileFormatException("line " + line + ": " + e.getOriginalMessage());
    }
  }
}
