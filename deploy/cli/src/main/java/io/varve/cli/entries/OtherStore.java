package io.varve.cli.entries;

import io.varve.client.Bytes;
import io.varve.client.NewEvent;
import io.varve.client.json.Json;
import java.util.Map;
import java.util.Optional;

/** Reads the events of another system, which its fields give away. */
interface OtherStore {

  /** What its events are called, for people. */
  String name();

  /** Whether a JSON object is one of its events. */
  boolean recognises(Map<String, Cell> fields);

  /**
   * The event; empty if it is the other system's own business.
   *
   * @param fields may be changed
   * @param said parts that flags name in place of the usual ones
   * @throws EntryException if it cannot be read
   */
  Optional<NewEvent> read(Map<String, Cell> fields, JsonRows rows, Columns said);

  /** The bytes that a JSON string stands for. */
  static Bytes bytes(Cell text, String field) {
    if (Json.halfSurrogate(text.text(), 0) >= 0) {
      throw new EntryException(
          "field '" + field + "' holds half of a surrogate pair: it is not Unicode text");
    }
    return Bytes.utf8(text.text());
  }
}
