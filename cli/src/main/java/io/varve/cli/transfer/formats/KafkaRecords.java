package io.varve.cli.transfer.formats;

import io.varve.client.Bytes;
import io.varve.client.NewEvent;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Reads Kafka records from {@code kcat -J}. Topic, partition, offset and headers become metadata.
 */
final class KafkaRecords implements ForeignEventFormat {

  @Override
  public String name() {
    return "Kafka records";
  }

  @Override
  public boolean recognises(Map<String, Cell> fields) {
    return fields.keySet().containsAll(List.of("topic", "partition", "offset", "payload"));
  }

  @Override
  public Optional<NewEvent> read(Map<String, Cell> fields, JsonRows rows, Columns said) {
    if (said.type().isEmpty()) {
      throw EntryException.ambiguous(
          "Kafka records have no type: pass one, such as --type OrderPlaced, --type"
              + " '{headers.type}' or --type '{payload.type}'");
    }
    for (String failed : List.of("key_error", "payload_error")) {
      if (fields.containsKey(failed)) {
        throw new EntryException("kcat could not decode it: " + fields.get(failed).text());
      }
    }
    fields.put("headers", headers(fields.getOrDefault("headers", Cell.ABSENT)));
    fields.putIfAbsent("key", Cell.ABSENT);
    fields.put("ts", time(fields.getOrDefault("ts", Cell.ABSENT)));
    Map<String, Cell> metadata = new LinkedHashMap<>();
    Stream.of("topic", "partition", "offset", "headers")
        .forEach(name -> metadata.put(name, fields.get(name)));
    metadata.values().removeIf(Cell::isAbsent);
    Cell payload = fields.get("payload");
    NewEvent.Builder event =
        rows.labels(fields, said.withDefaults("topic", "", "ts", "key", ""))
            .data(
                payload.kind() == Cell.Kind.JSON
                    ? Bytes.utf8(payload.json())
                    : ForeignEventFormat.bytes(payload, "payload"))
            .metadata(JsonFields.write(metadata));
    return Optional.of(
        event.tombstone(payload.isAbsent() && !event.build().key().isEmpty()).build());
  }

  @Override
  public Optional<ForeignRecord> foreign(Map<String, Cell> fields) {
    String partition = fields.get("topic").text() + ", partition " + fields.get("partition").text();
    return Optional.of(ForeignEventFormat.version(partition, fields.get("offset").text()));
  }

  /** Milliseconds; -1 if the broker has none. */
  private static Cell time(Cell millis) {
    return millis.text().matches("\\d{1,15}")
        ? Cell.of(Instant.ofEpochMilli(Long.parseLong(millis.text())).toString())
        : millis.text().equals("-1") ? Cell.ABSENT : millis;
  }

  /** kcat alternates names and values. A repeated name gets an array of values. */
  private static Cell headers(Cell inTurn) {
    if (!inTurn.text().startsWith("[")) {
      return inTurn;
    }
    List<Cell> all = JsonFields.elements(inTurn.text());
    if (all.size() % 2 != 0) {
      throw new EntryException("field 'headers' has a name without a value");
    }
    Map<String, List<String>> values = new LinkedHashMap<>();
    for (int i = 0; i < all.size(); i += 2) {
      values
          .computeIfAbsent(all.get(i).text(), name -> new ArrayList<>())
          .add(all.get(i + 1).json());
    }
    Map<String, Cell> headers = new LinkedHashMap<>();
    values.forEach((name, json) ->
        headers.put(
            name,
            new Cell(
                Cell.Kind.JSON,
                json.size() == 1 ? json.get(0) : "[" + String.join(",", json) + "]")));
    return new Cell(Cell.Kind.JSON, JsonFields.write(headers));
  }
}
