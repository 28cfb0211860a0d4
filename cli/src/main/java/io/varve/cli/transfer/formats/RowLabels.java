package io.varve.cli.transfer.formats;

import io.varve.client.NewEvent;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Maps a row to all event fields except payload and metadata. */
final class RowLabels {
  private static final List<String> TIMES = List.of("occurred", "time", "timestamp");

  /** An array as PostgreSQL writes it, of elements that need no quotes. */
  private static final Pattern SQL_ARRAY = Pattern.compile("\\{[^\"\\\\{}]*\\}");

  private final Header header;
  private final Template source;
  private final Template type;
  private final Optional<Template> time;
  private final Optional<Template> key;
  private final Optional<Template> id;
  private final Optional<Template> version;
  private final List<Template> tags = new ArrayList<>();
  private final Times times;

  /**
   * @throws FileFormatException if columns are missing
   */
  RowLabels(Header header, Columns columns) throws FileFormatException {
    this.header = header;
    this.source = required(columns.source(), "source");
    this.type = required(columns.type(), "type");
    this.time = time(columns.time());
    this.key = part(columns.key(), "key");
    // Otherwise a column 'id' is part of the payload.
    this.id =
        columns.id().isPresent() || RowPayloads.isBesideData(header, columns)
            ? part(columns.id(), "id")
            : Optional.empty();
    for (String tag : columns.tags()) {
      tags.add(Template.of(tag, header, "--tag"));
    }
    this.version =
        columns.version().isEmpty()
            ? Optional.empty()
            : Optional.of(Template.column(header.get(columns.version().get(), "--source-version")));
    this.times = new Times(columns.zone());
  }

  /** Returns the columns mapped directly to an event field. */
  Set<Integer> taken() {
    Set<Integer> parts = new HashSet<>();
    Stream.of(Optional.of(source), Optional.of(type), time, key, id, version)
        .flatMap(Optional::stream)
        .forEach(part -> part.whole().ifPresent(parts::add));
    return parts;
  }

  /** The names of the event fields that a column goes into. */
  Stream<String> fieldsOf(int column) {
    return templates().filter(one -> one.getValue().uses(column)).map(Map.Entry::getKey).distinct();
  }

  /**
   * A flag that names no column is literal text, but may be misspelled. A capitalized type is not.
   */
  List<String> literalWarnings() {
    return templates()
        .filter(
            one -> one.getValue().literal().matches(one.getKey().equals("type") ? "[a-z_]+" : ".+"))
        .map(one ->
            "--%s: there is no column %s, so every event gets that text; there %s. If a table's header is another line, pass --skip-lines"
                .formatted(one.getKey(), EntryException.quote(one.getValue().literal()), header))
        .toList();
  }

  private Stream<Map.Entry<String, Template>> templates() {
    return Stream.of(
            Stream.of(Map.entry("source", source), Map.entry("type", type)),
            time.stream().map(one -> Map.entry("occurred", one)),
            key.stream().map(one -> Map.entry("key", one)),
            id.stream().map(one -> Map.entry("id", one)),
            version.stream().map(one -> Map.entry("version check", one)),
            tags.stream().map(one -> Map.entry("tag", one)))
        .flatMap(some -> some);
  }

  /**
   * Implements {@link Entry.Content#foreign}; the row is read only if there is a version column.
   */
  Optional<ForeignRecord> foreign(Supplier<List<Cell>> row) {
    return version.map(column -> {
      List<Cell> cells = row.get();
      return ForeignEventFormat.version(source.of(cells), column.of(cells));
    });
  }

  /**
   * Converts a row that has as many cells as the header.
   *
   * @throws EntryException if the row is invalid
   */
  NewEvent.Builder read(List<Cell> row) {
    // Rejects a row without a valid version.
    var _ = foreign(() -> row);
    NewEvent.Builder event =
        NewEvent.builder(filled(source, row, "source"), filled(type, row, "type"));
    time.map(part -> part.of(row))
        .filter(text -> !text.isEmpty())
        .ifPresent(text -> event.occurred(times.read(text)));
    key.ifPresent(part -> event.key(part.of(row)));
    id.ifPresent(part -> event.id(part.of(row)));
    return event.tags(
        tags.stream()
            .flatMap(part -> tags(part, row))
            .filter(tag -> !tag.isEmpty())
            .distinct()
            .toList());
  }

  /** A column that is an array gives a tag for each element. */
  private static Stream<String> tags(Template part, List<Cell> row) {
    Cell cell = part.whole().isPresent() ? row.get(part.whole().getAsInt()) : Cell.ABSENT;
    String text = cell.text();
    if (text.startsWith("[") && cell.holdsStructure()) {
      return JsonFields.elements(text).stream()
          .map(element -> Template.column(0).of(List.of(element)));
    }
    if (cell.kind() == Cell.Kind.TEXT && text.startsWith("{") && text.endsWith("}")) {
      if (!SQL_ARRAY.matcher(text).matches()) {
        throw EntryException.ambiguous(
            "the tags "
                + EntryException.quote(text)
                + " are quoted or nested: export the column as to_json(…)");
      }
      return Stream.of(text.substring(1, text.length() - 1).split(",", Header.MAX_COLUMNS))
          .filter(tag -> !tag.equals("NULL"));
    }
    return Stream.of(part.of(row));
  }

  private static String filled(Template part, List<Cell> row, String name) {
    String text = part.of(row);
    if (text.isEmpty()) {
      throw new EntryException("the " + name + " is empty");
    }
    return text;
  }

  private Template required(Optional<String> said, String name) throws FileFormatException {
    return part(said, name)
        .orElseThrow(() ->
            new FileFormatException(
                "no column for the event's "
                    + name
                    + ": --"
                    + name
                    + " takes a column or a template, such as --"
                    + name
                    + (name.equals("type") ? " OrderPlaced" : " 'order/{id}'")
                    + "; there "
                    + header));
  }

  private Optional<Template> part(Optional<String> said, String name) throws FileFormatException {
    if (said.isPresent()) {
      return Optional.of(Template.of(said.get(), header, "--" + name));
    }
    OptionalInt column = header.find(name);
    return column.isPresent() ? Optional.of(Template.column(column.getAsInt())) : Optional.empty();
  }

  private Optional<Template> time(Optional<String> said) throws FileFormatException {
    if (said.isPresent()) {
      return said.get().isEmpty()
          ? Optional.empty()
          : Optional.of(Template.column(header.get(said.get(), "--time")));
    }
    return TIMES.stream()
        .map(header::find)
        .filter(OptionalInt::isPresent)
        .findFirst()
        .map(column -> Template.column(column.getAsInt()));
  }
}
