package io.varve.cli.transfer.formats;

import java.io.IOException;
import java.util.Optional;

/** Streams a file's entries one at a time. */
public interface Entries {

  /**
   * Returns the next entry; empty at the end.
   *
   * @throws FileFormatException if the entry's end cannot be found; the message gives the location
   * @throws IOException if reading fails
   */
  Optional<Entry> next() throws IOException;

  /** The word for these entries in messages, such as {@code lines}. */
  String noun();
}
