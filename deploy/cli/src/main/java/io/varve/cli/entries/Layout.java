package io.varve.cli.entries;

import java.util.List;
import java.util.Optional;

/**
 * What a table does not say of itself.
 *
 * @param names the names of its columns; empty = its first row has them
 * @param nullText the cell that stands for no value; empty text = none does; empty = it is not said
 */
public record Layout(List<String> names, Optional<String> nullText) {

  /** Nothing is said. */
  public static final Layout NONE = new Layout(List.of(), Optional.empty());

  public Layout {
    names = List.copyOf(names);
  }
}
