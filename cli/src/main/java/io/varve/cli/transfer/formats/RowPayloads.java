package io.varve.cli.transfer.formats;

import io.varve.client.NewEvent;
import io.varve.client.internal.json.Json;
import io.varve.client.internal.json.JsonSyntaxException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Maps a row to an event's payload and metadata. Not thread-safe. */
final class RowPayloads {
  private static final String DATA = "data";

  /** PostgreSQL's hex format for bytea. */
  private static final Pattern BYTEA = Pattern.compile("\\\\x[0-9a-f]+");

  /** Axon's columns, which Hibernate stores as large objects. */
  private static final Set<String> LARGE_OBJECT_COLUMNS = Set.of("payload", "meta_data");

  private final Header header;
  private final List<Integer> payload;
  private final OptionalInt metadata;
  private final List<Integer> numbers;
  private final List<Integer> json;
  private final List<Integer> texts;
  private final Map<String, Boolean> holdsJson;
  private final Numbers numberFormat;
  private final Optional<Character> decimal;

  /**
   * Resolves the payload and metadata columns.
   *
   * @param labels the mapping of the other event fields
   * @param holdsJson whether each column's first value looked like JSON; shared across the file
   * @throws FileFormatException if columns are missing
   */
  RowPayloads(
      Header header,
      Columns columns,
      RowLabels labels,
      Map<String, Boolean> holdsJson,
      Numbers numberFormat)
      throws FileFormatException {
    Columns.Payload said = columns.payload();
    this.header = header;
    this.holdsJson = holdsJson;
    this.numberFormat = numberFormat;
    this.decimal = said.decimal();
    if (said.metadata().isPresent()) {
      this.metadata = OptionalInt.of(header.get(said.metadata().get(), "--metadata"));
    } else {
      this.metadata = isBesideData(header, columns) ? header.find("metadata") : OptionalInt.empty();
    }
    this.payload = said.data().isEmpty() ? others(labels) : named(said.data(), "--data");
    this.numbers = named(said.numbers(), "--numbers");
    this.json = named(said.json(), "--json-columns");
    this.texts = named(said.texts(), "--text-columns");
  }

  /** Whether the column 'data' is the payload by default, which excludes 'id' and 'metadata'. */
  static boolean isBesideData(Header header, Columns columns) {
    return columns.payload().data().isEmpty() && header.find(DATA).isPresent();
  }

  /** The names of the event fields that a column goes into. */
  Stream<String> fieldsOf(int column) {
    return Stream.concat(
        payload.stream().filter(one -> one == column).map(one -> "data"),
        metadata.stream().filter(one -> one == column).mapToObj(one -> "metadata"));
  }

  /**
   * Sets the event's payload and metadata.
   *
   * @throws EntryException if either is invalid
   */
  NewEvent.Builder addTo(NewEvent.Builder event, List<Cell> row) {
    payload.forEach(column -> refuseBinary(column, row));
    metadata.ifPresent(column -> refuseBinary(column, row));
    if (metadata.isPresent() && !row.get(metadata.getAsInt()).text().isEmpty()) {
      event.metadata(json(metadata.getAsInt(), row));
    }
    if (payload.stream().allMatch(column -> row.get(column).isAbsent())) {
      return event;
    }
    return event.data(
        payload.size() == 1 && isPayloadItself(payload.get(0), row)
            ? json(payload.get(0), row)
            : object(row));
  }

  /** PostgreSQL writes a bytea in hex, and for a large object only its id. */
  private void refuseBinary(int column, List<Cell> row) {
    String name = header.name(column);
    String text = row.get(column).text();
    boolean bytea = text.startsWith("\\x") && BYTEA.matcher(text).matches();
    boolean largeObject = LARGE_OBJECT_COLUMNS.contains(name) && text.matches("\\d{5,10}");
    if ((bytea || largeObject)
        && Stream.of(texts, json, numbers).noneMatch(named -> named.contains(column))) {
      throw EntryException.ambiguous(
          "the column '%s' seems to be a %s: export it as convert_from(%s, 'UTF8'), or name it in --text-columns"
              .formatted(
                  name,
                  bytea ? "bytea" : "large object id",
                  bytea ? name : "lo_get(" + name + ")"));
    }
  }

  /** Whether a sole payload column is used unwrapped. By default its first value decides. */
  private boolean isPayloadItself(int column, List<Cell> row) {
    String name = header.name(column);
    if (texts.contains(column)) {
      return false;
    }
    if (name.equalsIgnoreCase(DATA) || json.contains(column)) {
      return true;
    }
    Cell cell = row.get(column);
    // Malformed JSON counts too: it must not be imported as text.
    boolean first = holdsJson.computeIfAbsent(name, any -> cell.isBracketed());
    if (!first && cell.holdsStructure()) {
      throw undeclared(name);
    }
    return first;
  }

  private String json(int column, List<Cell> row) {
    try {
      return Json.compact(row.get(column).text());
    } catch (JsonSyntaxException e) {
      throw new EntryException(
          "the column '"
              + header.name(column)
              + "' must be JSON"
              + (column == metadata.orElse(-1) ? ": " : ", unless it is in --text-columns: ")
              + e.getMessage());
    }
  }

  private String object(List<Cell> row) {
    Map<String, Cell> fields = new LinkedHashMap<>();
    for (int column : payload) {
      Cell cell = row.get(column);
      if (cell.isAbsent()) {
        continue;
      }
      if (numbers.contains(column)) {
        cell = new Cell(Cell.Kind.JSON, numberFormat.json(header.name(column), cell, decimal));
      } else if (json.contains(column)) {
        cell = new Cell(Cell.Kind.JSON, json(column, row));
      } else if (texts.contains(column)) {
        cell = new Cell(Cell.Kind.TEXT, cell.text());
      } else if (cell.kind() == Cell.Kind.TEXT && cell.holdsStructure()) {
        throw undeclared(header.name(column));
      }
      fields.put(header.name(column), cell);
    }
    return JsonFields.write(fields);
  }

  private static EntryException undeclared(String name) {
    return EntryException.ambiguous(
        "the column '"
            + name
            + "' holds JSON here: pass --data "
            + name
            + " if it is the payload, --json-columns "
            + name
            + " if it is JSON within the payload, or --text-columns "
            + name
            + " if it is text");
  }

  private List<Integer> named(List<String> names, String flag) throws FileFormatException {
    List<Integer> columns = new ArrayList<>();
    for (String name : names) {
      columns.add(header.get(name, flag));
    }
    return columns;
  }

  /** Returns the columns not used for other event fields. */
  private List<Integer> others(RowLabels labels) throws FileFormatException {
    Set<Integer> taken = labels.taken();
    List<Integer> others =
        IntStream.range(0, header.size())
            .filter(column -> !taken.contains(column) && column != metadata.orElse(-1))
            .boxed()
            .toList();
    if (others.size() > 1 && others.contains(header.find(DATA).orElse(-1))) {
      throw new FileFormatException(
          "the column 'data' is the payload, so these columns would be lost: "
              + others.stream()
                  .map(header::name)
                  .filter(name -> !name.equalsIgnoreCase(DATA))
                  .collect(Collectors.joining(", "))
              + "; choose the payload columns with --data"
              + labels.literalWarnings().stream()
                  .map(warning -> ". Also check " + warning)
                  .collect(Collectors.joining()));
    }
    return others;
  }
}
