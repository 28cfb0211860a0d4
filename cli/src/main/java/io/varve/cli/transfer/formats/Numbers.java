package io.varve.cli.transfer.formats;

import java.util.HashSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Converts one file's numbers, as spreadsheets format them, to JSON. Not thread-safe. */
final class Numbers {
  private static final Pattern WITH_POINT = syntax('.', ',');
  private static final Pattern WITH_COMMA = syntax(',', '.');
  private static final Pattern GROUPING = Pattern.compile("[^-\\d]");
  private static final String FLAG =
      "pass --decimal , or --decimal . to name the decimal separator";

  private final boolean semicolons;
  private final Consumer<ColumnMapping> onMapping;
  private final Set<String> reported = new HashSet<>();

  /** A number that was read with a decimal comma; empty if none. */
  private String withComma = "";

  /** A number such as 1.200 that was read with a decimal point; empty if none. */
  private String assumedPoint = "";

  /** A file with {@code semicolons} between its cells is likely to have decimal commas. */
  Numbers(boolean semicolons, Consumer<ColumnMapping> onMapping) {
    this.semicolons = semicolons;
    this.onMapping = onMapping;
  }

  private static Pattern syntax(char decimal, char grouping) {
    return Pattern.compile(
        "(-?(?:0|[1-9]\\d*|[1-9]\\d{0,2}(?:[%c '’\u00a0\u202f]\\d{3})++))(?:[%c](\\d+))?([eE][+-]?\\d+)?"
            .formatted(grouping, decimal));
  }

  private static Optional<String> json(Pattern syntax, String text) {
    Matcher parts = syntax.matcher(text.replace('−', '-'));
    return parts.matches()
        ? Optional.of(
            GROUPING.matcher(parts.group(1)).replaceAll("")
                + (parts.group(2) == null ? "" : "." + parts.group(2))
                + Objects.toString(parts.group(3), ""))
        : Optional.empty();
  }

  /**
   * Returns a cell as a JSON number. Other rows never change the result, because a resumed import
   * skips them.
   *
   * @param decimal the decimal separator, if a flag names it
   * @throws EntryException if the cell is no number, or an ambiguous one
   */
  String json(String column, Cell cell, Optional<Character> decimal) {
    String text = cell.text();
    Optional<String> point = json(WITH_POINT, text);
    Optional<String> comma = cell.kind() == Cell.Kind.JSON ? point : json(WITH_COMMA, text);
    if (point.isEmpty() && comma.isEmpty()) {
      throw new EntryException(
          "'"
              + column
              + "' is not a number such as 1234.5: "
              + EntryException.quote(text)
              + "; without --numbers it stays text");
    }
    if (decimal.isPresent()) {
      return (decimal.get() == ',' ? comma : point)
          .orElseThrow(() -> ambiguous(column, text, "contradicts --decimal " + decimal.get()));
    }
    String number = point.orElseGet(comma::get);
    boolean twoReadings = comma.isPresent() && !comma.get().equals(number);
    if (twoReadings && !number.equals(text)) {
      throw ambiguous(column, text, "may be " + number + " or " + comma.get() + ": " + FLAG);
    }
    withComma = point.isEmpty() ? text : withComma;
    assumedPoint = twoReadings ? text : assumedPoint;
    if (!withComma.isEmpty() && !assumedPoint.isEmpty()) {
      throw EntryException.ambiguous(
          "the file has both "
              + EntryException.quote(withComma)
              + " and "
              + EntryException.quote(assumedPoint)
              + ": "
              + FLAG
              + (twoReadings
                  ? ""
                  : ". If the row with the latter is already imported, it was read with a decimal point"));
    }
    if ((!number.equals(text) || (twoReadings && semicolons)) && reported.add(column)) {
      onMapping.accept(
          ColumnMapping.warning(
              "assuming a decimal %s in '%s', so %s is %s; --decimal overrides that"
                  .formatted(
                      point.isEmpty() ? "comma" : "point",
                      column,
                      EntryException.quote(text),
                      twoReadings ? "not " + comma.get() : number)));
    }
    return number;
  }

  private static EntryException ambiguous(String column, String text, String problem) {
    return EntryException.ambiguous(
        "'" + column + "' is " + EntryException.quote(text) + ", which " + problem);
  }
}
