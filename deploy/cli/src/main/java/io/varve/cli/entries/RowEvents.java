package io.varve.cli.entries;

import io.varve.client.NewEvent;
import io.varve.client.json.Json;
import io.varve.client.json.JsonSyntaxException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Makes events of a table's rows. */
final class RowEvents {
  private static final String DATA = "data";
  private static final List<String> TIMES = List.of("occurred", "time", "timestamp");

  /** As JSON writes numbers. */
  private static final Pattern NUMBER =
      Pattern.compile("-?(0|[1-9]\\d*)(\\.\\d+)?([eE][+-]?\\d+)?");

  private final Header header;
  private final Template source;
  private final Template type;
  private final Optional<Template> time;
  private final Optional<Template> key;
  private final List<Template> tags = new ArrayList<>();
  private final List<Integer> payload;
  private final Set<Integer> numbers = new HashSet<>();
  private final Times times;

  /**
   * @throws FileFormatException if columns are missing
   */
  RowEvents(Header header, Columns columns) throws FileFormatException {
    this.header = header;
    this.source = required(columns.source(), "source");
    this.type = required(columns.type(), "type");
    this.time = time(columns.time());
    this.key = part(columns.key(), "key");
    for (String tag : columns.tags()) {
      tags.add(Template.of(tag, header, "--tag"));
    }
    this.payload = columns.data().isEmpty() ? others() : named(columns.data(), "--data");
    this.numbers.addAll(named(columns.numbers(), "--numbers"));
    this.times = new Times(columns.zone());
  }

  /**
   * The event of a row that has as many cells as the header.
   *
   * @throws EntryException if it is none
   */
  NewEvent read(String[] row) {
    NewEvent.Builder event =
        NewEvent.builder(filled(source, row, "source"), filled(type, row, "type"));
    time.map(part -> part.of(row))
        .filter(text -> !text.isEmpty())
        .ifPresent(text -> event.occurred(times.read(text)));
    key.ifPresent(part -> event.key(part.of(row)));
    event.tags(
        tags.stream().map(part -> part.of(row)).filter(tag -> !tag.isEmpty()).distinct().toList());
    if (payloadItself()) {
      String cell = row[payload.get(0)];
      if (!cell.isEmpty()) {
        event.data(json(cell));
      }
    } else if (payload.stream().anyMatch(column -> !row[column].isEmpty())) {
      event.data(object(row));
    }
    return event.build();
  }

  /** A column 'data' alone is the payload as it is. */
  private boolean payloadItself() {
    return payload.size() == 1 && header.name(payload.get(0)).equalsIgnoreCase(DATA);
  }

  private static String json(String cell) {
    try {
      return Json.compact(cell);
    } catch (JsonSyntaxException e) {
      throw new EntryException("the column 'data' must be JSON: " + e.getMessage());
    }
  }

  private String object(String[] row) {
    return Json.object(
        out -> {
          for (int column : payload) {
            String cell = row[column];
            if (cell.isEmpty()) {
              continue;
            }
            out.writeFieldName(header.name(column));
            if (numbers.contains(column)) {
              out.writeNumber(number(column, cell));
            } else {
              out.writeString(cell);
            }
          }
        });
  }

  private String number(int column, String cell) {
    if (!NUMBER.matcher(cell).matches()) {
      throw new EntryException(
          "'"
              + header.name(column)
              + "' is no number such as 1234.5: '"
              + cell
              + "'; without --numbers it stays text");
    }
    return cell;
  }

  private static String filled(Template part, String[] row, String name) {
    String text = part.of(row);
    if (text.isEmpty()) {
      throw new EntryException("the " + name + " is empty");
    }
    return text;
  }

  private Template required(Optional<String> said, String name) throws FileFormatException {
    return part(said, name)
        .orElseThrow(
            () ->
                new FileFormatException(
                    "no column is the event's "
                        + name
                        + ": --"
                        + name
                        + " says which, or what it is made of, such as --"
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

  private List<Integer> named(List<String> names, String flag) throws FileFormatException {
    List<Integer> columns = new ArrayList<>();
    for (String name : names) {
      columns.add(header.get(name, flag));
    }
    return columns;
  }

  /** The columns that are no part of their own. */
  private List<Integer> others() throws FileFormatException {
    Set<Integer> parts = new HashSet<>();
    for (Template part : List.of(source, type)) {
      part.whole().ifPresent(parts::add);
    }
    time.ifPresent(part -> part.whole().ifPresent(parts::add));
    key.ifPresent(part -> part.whole().ifPresent(parts::add));
    List<Integer> others =
        IntStream.range(0, header.size())
            .filter(column -> !parts.contains(column))
            .boxed()
            .toList();
    if (others.size() > 1
        && header.find(DATA).isPresent()
        && others.contains(header.find(DATA).getAsInt())) {
      throw new FileFormatException(
          "the column 'data' is the payload, and others have no part: "
              + others.stream()
                  .map(header::name)
                  .filter(name -> !name.equalsIgnoreCase(DATA))
                  .collect(Collectors.joining(", "))
              + "; --data says which columns make the payload");
    }
    return others;
  }
}
