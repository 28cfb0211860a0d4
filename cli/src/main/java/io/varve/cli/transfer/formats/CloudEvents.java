package io.varve.cli.transfer.formats;

import io.varve.client.Bytes;
import io.varve.client.NewEvent;
import io.varve.client.internal.json.EventJson;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Reads CloudEvents 1.0 in JSON. Attributes without a matching event field become metadata. */
final class CloudEvents implements ForeignEventFormat {
  private static final Set<String> PLACED =
      Set.of("source", "type", "id", "time", "datacontenttype", "data", "data_base64");

  @Override
  public String name() {
    return "CloudEvents";
  }

  @Override
  public boolean recognises(Map<String, Cell> fields) {
    return fields.containsKey("specversion");
  }

  @Override
  public Optional<NewEvent> read(Map<String, Cell> fields, JsonRows rows, Columns said) {
    String version = fields.get("specversion").text();
    if (!version.equals("1.0")) {
      throw new EntryException(
          "only CloudEvents 1.0 is supported, not " + EntryException.quote(version));
    }
    PLACED.forEach(name -> fields.putIfAbsent(name, Cell.ABSENT));
    fields.putIfAbsent("subject", Cell.ABSENT);
    String contentType = fields.get("datacontenttype").text();
    NewEvent.Builder event =
        rows.labels(fields, said.withDefaults("source", "type", "time", "", "id"))
            .contentType(contentType)
            .data(data(fields.get("data"), fields.get("data_base64"), contentType));
    Map<String, Cell> metadata = new LinkedHashMap<>(fields);
    metadata.keySet().removeAll(PLACED);
    if (said.source().isPresent()) {
      metadata.put("source", fields.get("source"));
    }
    metadata.values().removeIf(Cell::isAbsent);
    return Optional.of(event.metadata(JsonFields.write(metadata)).build());
  }

  private static Bytes data(Cell data, Cell base64, String contentType) {
    if (data.isAbsent()) {
      try {
        return Bytes.wrap(Base64.getDecoder().decode(base64.text()));
      } catch (IllegalArgumentException e) {
        throw new EntryException("field 'data_base64' is not base64: " + e.getMessage());
      }
    }
    if (!base64.isAbsent()) {
      throw new EntryException("'data' and 'data_base64' exclude each other");
    }
    // Per the specification, a string is a JSON value unless the content type is not JSON.
    return data.kind() == Cell.Kind.TEXT
            && !EventJson.isJson(contentType)
            && !contentType.startsWith("text/json")
        ? ForeignEventFormat.bytes(data, "data")
        : Bytes.utf8(data.json());
  }
}
