package io.varve.cli.entries;

import java.io.IOException;
import java.util.Optional;

/** The entries of a file, one after the other, each in memory only while it is in use. */
public interface Entries {

  /**
   * The next entry; empty at the end.
   *
   * @throws FileFormatException if this and what follows cannot be told apart; the message names
   *     the place
   * @throws IOException if the file cannot be read on
   */
  Optional<Entry> next() throws IOException;

  /** What the entries are, for people, such as {@code lines}. */
  String noun();
}
