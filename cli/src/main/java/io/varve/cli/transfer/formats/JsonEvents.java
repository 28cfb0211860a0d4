package io.varve.cli.transfer.formats;

import io.varve.client.Bytes;
import io.varve.client.NewEvent;
import io.varve.client.internal.json.EventJson;
import io.varve.client.internal.json.JsonSyntaxException;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Converts JSON entries to events. An entry is a Varve event, another system's event, or a row
 * mapped by flags. Not thread-safe.
 */
final class JsonEvents {
  private static final Set<String> NAMES =
      Set.of("source", "type", "sourceType", "streamType", "streamId", "key", "id");
  private static final Pattern WHOLE_NUMBER = Pattern.compile("-?\\d+");

  private final Columns columns;
  private final boolean recordedAsOccurred;
  private final boolean literally;
  private final Consumer<ColumnMapping> onMapping;
  private final List<ForeignEventFormat> stores =
      List.of(new CloudEvents(), new KafkaRecords(), new KurrentEvents());
  private @Nullable Supplier<String> first;
  private @Nullable JsonRows rows;

  /**
   * Creates a converter.
   *
   * @param recordedAsOccurred whether a missing occurred time defaults to the recorded time
   * @param literally whether to accept a string payload even if it contains JSON
   */
  JsonEvents(
      Columns columns,
      boolean recordedAsOccurred,
      boolean literally,
      Consumer<ColumnMapping> onMapping) {
    this.onMapping = onMapping;
    this.columns = columns;
    this.recordedAsOccurred = recordedAsOccurred;
    this.literally = literally;
  }

  /** Whether an object is an event as {@code varve export} writes it. */
  static boolean isExported(String json) {
    return json.startsWith("{\"position\":") && json.contains("\"recorded\":");
  }

  /** Returns an entry's lazily parsed content. Must be called for every entry, in order. */
  Entry.Content content(Supplier<String> json) {
    if (first == null) {
      first = json;
    }
    return new Entry.Content() {
      @Override
      public Optional<NewEvent> event() {
        return read(json.get());
      }

      @Override
      public Optional<Instant> recorded() {
        return JsonEvents.recorded(json.get());
      }

      @Override
      public Optional<ForeignRecord> foreign() {
        Map<String, Cell> fields = JsonFields.of(json.get());
        if (columns.version().isPresent()) {
          return rows().foreign(fields, columns);
        }
        return stores.stream()
            .filter(store -> store.recognises(fields))
            .findFirst()
            .flatMap(store -> store.foreign(fields));
      }
    };
  }

  private Optional<NewEvent> read(String json) {
    if (!columns.namesAny()) {
      try {
        return Optional.of(own(EventJson.read(json), json));
      } catch (JsonSyntaxException another) {
        // Try the other formats below.
      }
    }
    Map<String, Cell> fields = JsonFields.of(json);
    for (ForeignEventFormat store : stores) {
      if (store.recognises(fields)) {
        if (!columns.payload().equals(Columns.Payload.NONE)) {
          throw EntryException.ambiguous(
              store.name() + " already have a payload and metadata: omit the flags that set them");
        }
        return store.read(fields, rows(), columns);
      }
    }
    if (columns.namesAny()) {
      rows().requireKnown(fields, columns);
      return Optional.of(rows().event(fields, columns));
    }
    try {
      return Optional.of(own(EventJson.read(plain(fields)), json));
    } catch (JsonSyntaxException e) {
      boolean foreign = String.valueOf(e.getMessage()).startsWith("an event has no field");
      throw new EntryException(
          e.getMessage()
              + (foreign
                  ? "; if these are rows of a table, map their fields with --source, --type and"
                      + " --data"
                  : ""));
    }
  }

  private JsonRows rows() {
    if (rows == null) {
      Set<String> names;
      try {
        names = JsonFields.of(Objects.requireNonNull(first).get()).keySet();
      } catch (EntryException reportedForEntry) {
        names = Set.of();
      }
      rows = new JsonRows(names, onMapping);
    }
    return rows;
  }

  /** Normalizes a Varve event exported by a database to the form that {@link EventJson} reads. */
  private String plain(Map<String, Cell> fields) {
    Map<String, Cell> plain = new LinkedHashMap<>();
    fields.forEach((name, cell) -> {
      if (NAMES.contains(name) && WHOLE_NUMBER.matcher(cell.text()).matches()) {
        plain.put(name, Cell.of(cell.text()));
      } else if (name.equals("tombstone")
          && cell.kind() == Cell.Kind.JSON
          && cell.text().matches("[01]")) {
        plain.put(name, new Cell(Cell.Kind.JSON, Boolean.toString(cell.text().equals("1"))));
      } else if (name.equals("occurred") && !cell.isAbsent()) {
        plain.put(name, Cell.of(new Times(columns.zone()).read(cell.text()).toString()));
      } else if (!cell.isAbsent()
          || (name.equals("data") && fields.getOrDefault("dataBase64", Cell.ABSENT).isAbsent())) {
        plain.put(name, cell);
      }
    });
    return JsonFields.write(plain);
  }

  private NewEvent own(NewEvent event, String json) {
    if (!literally && !isExported(json)) {
      refuseJsonInString(event.data(), "data");
      refuseJsonInString(event.metadata(), "metadata");
    }
    if (!recordedAsOccurred || event.occurred().isPresent()) {
      return event;
    }
    return recorded(json).map(time -> event.toBuilder().occurred(time).build()).orElse(event);
  }

  /** Databases export a text column that holds JSON as such a string. */
  private static void refuseJsonInString(Bytes value, String field) {
    if (!value.isEmpty()
        && value.asByteBuffer().get() == '"'
        && JsonFields.elements("[" + value.toUtf8() + "]").get(0).holdsStructure()) {
      throw EntryException.ambiguous(
          "field '"
              + field
              + "' is a string that holds JSON: pass --json-columns "
              + field
              + " to import that JSON, or --format jsonl (or json) to import the string");
    }
  }

  private static Optional<Instant> recorded(String event) {
    try {
      return Optional.ofNullable(JsonFields.of(event).get("recorded"))
          .filter(cell -> !cell.isAbsent())
          .map(cell -> Instant.parse(cell.text()));
    } catch (DateTimeException e) {
      throw new EntryException(
          "field 'recorded' must be a time such as 2026-11-21T10:15:30.123456Z");
    }
  }
}
