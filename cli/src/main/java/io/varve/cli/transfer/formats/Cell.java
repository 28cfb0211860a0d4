package io.varve.cli.transfer.formats;

import io.varve.client.internal.json.Json;
import tools.jackson.core.io.JsonStringEncoder;

/**
 * A table cell or JSON field value.
 *
 * @param text the unquoted, unescaped text, or raw JSON; empty if absent
 */
record Cell(Kind kind, String text) {

  enum Kind {
    /** An empty cell, NULL, or null. */
    ABSENT,
    /** A table's cell, or a JSON string. */
    TEXT,
    /** A JSON number, boolean, array or object. */
    JSON
  }

  static final Cell ABSENT = new Cell(Kind.ABSENT, "");

  static Cell of(String text) {
    return text.isEmpty() ? ABSENT : new Cell(Kind.TEXT, text);
  }

  boolean isAbsent() {
    return kind == Kind.ABSENT;
  }

  /** Whether it begins as a JSON object or array does. */
  boolean isBracketed() {
    String start = text.stripLeading();
    return start.startsWith("{") || start.startsWith("[");
  }

  /** Whether it is a JSON object or array, or the text of one. */
  boolean holdsStructure() {
    return isBracketed() && JsonFields.isJson(text);
  }

  /** Returns the value as compact JSON. */
  String json() {
    return switch (kind) {
      case ABSENT -> "null";
      case TEXT ->
          Json.compact(
              '"' + new String(JsonStringEncoder.getInstance().quoteAsCharArray(text)) + '"');
      case JSON -> Json.compact(text);
    };
  }
}
