package io.varve.cli.transfer.formats;

import io.varve.client.Bytes;
import io.varve.client.NewEvent;
import io.varve.client.internal.json.Json;
import java.util.Map;
import java.util.Optional;

/** Reads another system's events, which are recognized by their fields. */
interface ForeignEventFormat {

  /** The name for these events in messages. */
  String name();

  boolean recognises(Map<String, Cell> fields);

  /**
   * Converts an event; empty if it is internal to the other system.
   *
   * @param fields may be modified
   * @param said mappings from flags, which override the defaults
   * @throws EntryException if the event is invalid
   */
  Optional<NewEvent> read(Map<String, Cell> fields, JsonRows rows, Columns said);

  /** Implements {@link Entry.Content#foreign}. */
  default Optional<ForeignRecord> foreign(Map<String, Cell> fields) {
    return Optional.empty();
  }

  /** Parses the number of an event in its stream. */
  static ForeignRecord version(String stream, String number) {
    if (!number.matches("\\d{1,18}")) {
      throw new EntryException(
          "its version is not a whole number: " + EntryException.quote(number));
    }
    return new ForeignRecord.Version(stream, Long.parseLong(number));
  }

  /** The bytes that a JSON string stands for. */
  static Bytes bytes(Cell text, String field) {
    if (Json.halfSurrogate(text.text(), 0) >= 0) {
      throw new EntryException(
          "field '" + field + "' contains an unpaired surrogate, which is invalid Unicode");
    }
    return Bytes.utf8(text.text());
  }
}
