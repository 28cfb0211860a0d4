package io.varve.cli.entries;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.dataformat.csv.CsvFactory;
import com.fasterxml.jackson.dataformat.csv.CsvParser;
import com.fasterxml.jackson.dataformat.csv.CsvSchema;
import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;

/** CSV and TSV: a cell that holds a separator or a line feed stands in double quotes. */
final class QuotedRows implements TableRow.Reader {
  private static final CsvFactory CSV =
      CsvFactory.builder()
          .enable(CsvParser.Feature.TRIM_SPACES, CsvParser.Feature.SKIP_EMPTY_LINES)
          .build();

  private final CsvParser in;
  private final int skippedLines;
  private long line;

  /**
   * @param skippedLines how many lines stood before the text
   */
  QuotedRows(InputStream utf8, char separator, int skippedLines) throws IOException {
    this.in = CSV.createParser(Decoded.reader(utf8));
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
