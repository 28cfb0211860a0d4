package io.varve.cli.transfer.formats;

import java.util.List;
import java.util.Optional;

/**
 * Table settings given by flags.
 *
 * @param names the column names; empty = use the first row
 * @param nullText the cell text that means null; empty string = none; absent = unspecified
 * @param skipLines the number of lines above the table; empty = detect
 */
public record Layout(List<String> names, Optional<String> nullText, Optional<Integer> skipLines) {

  public static final Layout NONE = new Layout(List.of(), Optional.empty(), Optional.empty());

  public Layout {
    names = List.copyOf(names);
  }

  /** Whether no flag says where the header is. */
  boolean detectsHeader() {
    return skipLines.isEmpty() && names.isEmpty();
  }
}
