package io.varve.cli.transfer;

import io.varve.cli.command.UsageException;
import io.varve.cli.transfer.formats.Columns;
import io.varve.cli.transfer.formats.Layout;
import java.time.DateTimeException;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Options that map table columns or JSON fields to event fields. */
final class ColumnFlags {

  @Option(
      names = "--source",
      paramLabel = "COLUMN|TEXT",
      description =
          "Column or field with the event source, or a template with columns in braces,"
              + " such as 'order/{id}'. Default: the column 'source'.")
  private @Nullable String source;

  @Option(
      names = "--type",
      paramLabel = "COLUMN|TEXT",
      description = "Column or template for the event type. Default: the column 'type'.")
  private @Nullable String type;

  @Option(
      names = "--time",
      paramLabel = "COLUMN",
      description =
          "Column with the time the event occurred; '' = none. Default: the column"
              + " 'occurred', 'time' or 'timestamp'.")
  private @Nullable String time;

  @Option(
      names = "--zone",
      paramLabel = "ZONE",
      description = "Time zone for times without an offset, such as UTC or Europe/Oslo.")
  private @Nullable String zone;

  @Option(
      names = "--key",
      paramLabel = "COLUMN|TEXT",
      description = "Column or template for the event's key. Default: the column 'key'.")
  private @Nullable String key;

  @Option(
      names = "--tag",
      paramLabel = "COLUMN|TEXT",
      description = "A tag, such as 'customer:{customer}'. May be repeated.")
  private List<String> tags = new ArrayList<>();

  @Option(
      names = "--data",
      paramLabel = "COLUMN",
      split = ",",
      description =
          "Columns that form the payload, a JSON object. Default: the JSON in the column"
              + " 'data', else all columns not otherwise used.")
  private List<String> data = new ArrayList<>();

  @Option(
      names = "--numbers",
      paramLabel = "COLUMN",
      split = ",",
      description = "Payload columns that hold numbers. Columns are text by default.")
  private List<String> numbers = new ArrayList<>();

  @Option(
      names = "--decimal",
      paramLabel = ",|.",
      description = "Decimal separator of --numbers. Default: detected in each number.")
  private @Nullable Character decimal;

  @Option(
      names = "--json-columns",
      paramLabel = "COLUMN",
      split = ",",
      description = "Payload columns that hold JSON.")
  private List<String> json = new ArrayList<>();

  @Option(
      names = "--text-columns",
      paramLabel = "COLUMN",
      split = ",",
      description = "Payload columns to treat as text, even if they look like JSON.")
  private List<String> texts = new ArrayList<>();

  @Option(
      names = "--metadata",
      paramLabel = "COLUMN",
      description = "Column with the event's metadata, as JSON.")
  private @Nullable String metadata;

  @Option(
      names = "--id",
      paramLabel = "COLUMN|TEXT",
      description = "Column or template for your own event id.")
  private @Nullable String id;

  @Option(
      names = "--source-version",
      paramLabel = "COLUMN",
      description =
          "Column with the event's version in its old store. It must rise within each source.")
  private @Nullable String version;

  @Option(
      names = "--columns",
      paramLabel = "NAME",
      split = ",",
      description = "Column names for a table without a header row.")
  private List<String> names = new ArrayList<>();

  @Option(
      names = "--null",
      paramLabel = "TEXT",
      description = "Cell text that means null, such as NULL; '' = no such text.")
  private @Nullable String nullText;

  @Option(
      names = "--skip-lines",
      paramLabel = "N",
      description = "Lines above the table, such as a title; 0 = none. Default: auto-detect.")
  private @Nullable Integer skipLines;

  Layout layout() {
    if (skipLines != null && skipLines < 0) {
      throw new UsageException("--skip-lines must be 0 or more: " + skipLines);
    }
    return new Layout(names, Optional.ofNullable(nullText), Optional.ofNullable(skipLines));
  }

  /**
   * Returns the mapping.
   *
   * @throws UsageException if the time zone or the decimal separator is invalid
   */
  Columns columns() {
    if (decimal != null && decimal != ',' && decimal != '.') {
      throw new UsageException("--decimal must be a comma or a point: " + decimal);
    }
    if (decimal != null && numbers.isEmpty()) {
      throw new UsageException("--decimal needs --numbers: other columns stay text");
    }
    return new Columns(
        Optional.ofNullable(source),
        Optional.ofNullable(type),
        Optional.ofNullable(time),
        Optional.ofNullable(key),
        Optional.ofNullable(id),
        tags,
        new Columns.Payload(
            data,
            numbers,
            json,
            texts,
            Optional.ofNullable(metadata),
            Optional.ofNullable(decimal)),
        zoneId(),
        Optional.ofNullable(version));
  }

  private Optional<ZoneId> zoneId() {
    try {
      return Optional.ofNullable(zone).map(ZoneId::of);
    } catch (DateTimeException e) {
      throw new UsageException(
          "--zone must be a time zone such as UTC, +01:00 or Europe/Oslo: " + zone);
    }
  }

  boolean detectsDecimal() {
    return decimal == null && !numbers.isEmpty();
  }
}
