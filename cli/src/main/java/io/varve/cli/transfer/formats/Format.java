package io.varve.cli.transfer.formats;

import io.varve.client.internal.json.Json;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.exc.UnexpectedEndOfInputException;

/** Import file formats. */
public enum Format {
  /** One JSON value a line. */
  JSONL,
  /** A JSON array, or JSON values that span lines. */
  JSON,
  /** Cells separated by commas, semicolons, pipes or tabs. */
  CSV,
  /** Tab-separated cells. */
  TSV,
  /** Tab-separated cells or JSON, backslash-escaped by PostgreSQL's COPY or MySQL. */
  TEXT;

  private static final Pattern SQL =
      Pattern.compile(
          "--\\s*\\n|-- (MySQL|MariaDB) dump|/\\*M?!\\d|PGDMP|(?i:INSERT INTO|CREATE TABLE) ");

  /** Such as "[Confidential]": no JSON value starts with a capital. */
  private static final Pattern BRACKETED_TITLE = Pattern.compile("\\[\\p{Lu}");

  public static Optional<Format> named(String name) {
    for (Format format : values()) {
      if (format.toString().equals(name.toLowerCase(Locale.ROOT))) {
        return Optional.of(format);
      }
    }
    return Optional.empty();
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }

  /**
   * Detects a file's format.
   *
   * @param fileName may be empty
   * @param beginning the file's first lines
   * @throws FileFormatException if the format is recognized but unsupported
   */
  static Format of(String fileName, String beginning) throws FileFormatException {
    String text = beginning.stripLeading();
    if (SQL.matcher(text).lookingAt()) {
      throw new FileFormatException(
          "this is a database dump: restore it, and export the table's rows with psql --csv or"
              + " mysql --batch");
    }
    if (text.startsWith("+--")) {
      throw new FileFormatException(
          "this is MySQL's boxed table output: export it with mysql --batch");
    }
    if (text.startsWith("[") && !BRACKETED_TITLE.matcher(text).lookingAt()) {
      return JSON;
    }
    if (text.startsWith("{")) {
      return overSeveralLines(text) ? JSON : JSONL;
    }
    String name = fileName.toLowerCase(Locale.ROOT).replaceFirst("\\.gz$", "");
    if (name.endsWith(".tsv") || name.endsWith(".tab")) {
      return TSV;
    }
    return name.endsWith(".csv") || Separator.in(firstLine(text)).isPresent() ? CSV : JSONL;
  }

  /**
   * Whether the first value continues on the second line. In JSON Lines, by contrast, a truncated
   * line is followed by a new object.
   */
  private static boolean overSeveralLines(String text) {
    String first = firstLine(text);
    String rest = text.substring(first.length()).replaceFirst("^\\s*\\n", "");
    return !rest.isBlank() && !rest.startsWith("{") && unfinished(first);
  }

  private static boolean unfinished(String json) {
    try (JsonParser in = Json.parser(json)) {
      JsonToken token = in.nextToken();
      while (token != null) {
        token = in.nextToken();
      }
      return false;
    } catch (UnexpectedEndOfInputException e) {
      return true;
    } catch (JacksonException e) {
      return false;
    }
  }

  private static String firstLine(String text) {
    return text.lines().findFirst().orElse("");
  }
}
