package io.varve.cli.transfer;

import io.varve.cli.command.UsageException;
import io.varve.cli.entries.Columns;
import io.varve.cli.entries.Layout;
import java.time.DateTimeException;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The flags that say what the columns of a table, or the fields of JSON objects, are. */
final class ColumnFlags {

  @Option(
      names = "--source",
      paramLabel = "COLUMN|TEXT",
      description =
          "The column or field that is the event source, or text with columns in braces, such"
              + " as 'order/{id}'. Default: the column 'source'.")
  private @Nullable String source;

  @Option(
      names = "--type",
      paramLabel = "COLUMN|TEXT",
      description = "The same for the event type. Default: the column 'type'.")
  private @Nullable String type;

  @Option(
      names = "--time",
      paramLabel = "COLUMN",
      description =
          "The column that says when it occurred. Default: the column 'occurred', 'time' or"
              + " 'timestamp'; '' = none.")
  private @Nullable String time;

  @Option(
      names = "--zone",
      paramLabel = "ZONE",
      description = "The zone of times that name none, such as UTC or Europe/Oslo.")
  private @Nullable String zone;

  @Option(
      names = "--key",
      paramLabel = "COLUMN|TEXT",
      description = "What within the source the event overwrites. Default: the column 'key'.")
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
          "The columns that make the payload, a JSON object. Default: the column 'data', which is"
              + " JSON itself, or all columns that are nothing else.")
  private List<String> data = new ArrayList<>();

  @Option(
      names = "--numbers",
      paramLabel = "COLUMN",
      split = ",",
      description = "The columns of the payload that are numbers. All others are text.")
  private List<String> numbers = new ArrayList<>();

  @Option(
      names = "--json-columns",
      paramLabel = "COLUMN",
      split = ",",
      description = "The columns of the payload that hold JSON.")
  private List<String> json = new ArrayList<>();

  @Option(
      names = "--text-columns",
      paramLabel = "COLUMN",
      split = ",",
      description = "The columns of the payload that are text, even where they look like JSON.")
  private List<String> texts = new ArrayList<>();

  @Option(
      names = "--metadata",
      paramLabel = "COLUMN",
      description = "The column that is the event's metadata, as JSON.")
  private @Nullable String metadata;

  @Option(names = "--id", paramLabel = "COLUMN|TEXT", description = "Your own id of the event.")
  private @Nullable String id;

  @Option(
      names = "--columns",
      paramLabel = "NAME",
      split = ",",
      description = "The names of the columns of a table that has no header.")
  private List<String> names = new ArrayList<>();

  @Option(
      names = "--null",
      paramLabel = "TEXT",
      description = "The cell that stands for no value, such as NULL; '' = none does.")
  private @Nullable String nullText;

  Layout layout() {
    return new Layout(names, Optional.ofNullable(nullText));
  }

  /**
   * What they say.
   *
   * @throws UsageException if there is no such zone
   */
  Columns columns() {
    return new Columns(
        Optional.ofNullable(source),
        Optional.ofNullable(type),
        Optional.ofNullable(time),
        Optional.ofNullable(key),
        Optional.ofNullable(id),
        tags,
        new Columns.Payload(data, numbers, json, texts, Optional.ofNullable(metadata)),
        zoneId());
  }

  private Optional<ZoneId> zoneId() {
    try {
      return Optional.ofNullable(zone).map(ZoneId::of);
    } catch (DateTimeException e) {
      throw new UsageException("--zone is a zone such as UTC, +01:00 or Europe/Oslo: " + zone);
    }
  }
}
