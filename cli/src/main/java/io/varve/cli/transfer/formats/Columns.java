package io.varve.cli.transfer.formats;

import com.google.common.collect.Streams;
import java.time.ZoneId;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Maps table columns or JSON fields to event fields. Each mapping is a column name or a template
 * with {@code {column}} placeholders, and defaults to the column named after the event field.
 *
 * @param source the event source
 * @param type the event type
 * @param time when the event occurred; empty string = not set
 * @param key the event's key
 * @param id the application's event id
 * @param tags the tags
 * @param payload the payload and metadata columns
 * @param zone the zone for times without an offset
 * @param version the column with the event's version in its old store, which is only checked
 */
public record Columns(
    Optional<String> source,
    Optional<String> type,
    Optional<String> time,
    Optional<String> key,
    Optional<String> id,
    List<String> tags,
    Payload payload,
    Optional<ZoneId> zone,
    Optional<String> version) {

  /** No explicit mappings. */
  public static final Columns NONE =
      new Columns(
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          List.of(),
          Payload.NONE,
          Optional.empty(),
          Optional.empty());

  /**
   * The payload and metadata columns.
   *
   * @param data payload columns; empty = all otherwise unused columns
   * @param numbers payload columns that hold numbers
   * @param json payload columns that hold JSON
   * @param texts payload columns always treated as text
   * @param metadata the column with the metadata, as JSON
   * @param decimal the decimal separator of the numbers; empty = detect
   */
  public record Payload(
      List<String> data,
      List<String> numbers,
      List<String> json,
      List<String> texts,
      Optional<String> metadata,
      Optional<Character> decimal) {
    static final Payload NONE =
        new Payload(List.of(), List.of(), List.of(), List.of(), Optional.empty(), Optional.empty());

    public Payload {
      data = List.copyOf(data);
      numbers = List.copyOf(numbers);
      json = List.copyOf(json);
      texts = List.copyOf(texts);
    }

    Stream<String> columns() {
      return Stream.concat(
          Stream.of(data, numbers, json, texts).flatMap(List::stream), metadata.stream());
    }
  }

  public Columns {
    tags = List.copyOf(tags);
  }

  /** Whether any column is named. */
  boolean namesAny() {
    return !equals(
        new Columns(
            NONE.source,
            NONE.type,
            NONE.time,
            NONE.key,
            NONE.id,
            List.of(),
            Payload.NONE,
            zone,
            NONE.version));
  }

  /** Whether the flags name this column, or need it for the source or type. */
  boolean names(String column) {
    String name = column.toLowerCase(Locale.ROOT);
    return !name.isEmpty()
        && Streams.concat(
                Stream.of(source.orElse("source")),
                // A capitalized type is usually literal text, which data rows may contain.
                Stream.of(type.orElse("type")).filter(flag -> !flag.matches("[A-Z][^{]*")),
                Stream.of(time, key, id, version).flatMap(Optional::stream),
                tags.stream(),
                payload.columns())
            .map(flag -> flag.toLowerCase(Locale.ROOT))
            .anyMatch(flag ->
                flag.equals(name)
                    || flag.contains("{" + name + "}")
                    || flag.contains("{" + name + "."));
  }

  /** Returns a copy with defaults for unset mappings; an empty string means none. */
  Columns withDefaults(String source, String type, String time, String key, String id) {
    return new Columns(
        or(this.source, source),
        or(this.type, type),
        this.time.or(() -> Optional.of(time)),
        this.key.or(() -> Optional.of(key)),
        or(this.id, id),
        tags,
        payload,
        zone,
        version);
  }

  private static Optional<String> or(Optional<String> said, String otherwise) {
    return said.or(() -> Optional.of(otherwise).filter(text -> !text.isEmpty()));
  }
}
